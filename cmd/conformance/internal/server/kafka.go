package server

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"odradek/cmd/conformance/internal/java"
	"odradek/internal/base/loopback"
)

// kafkaProperties are those of one node of Apache Kafka that is broker and controller, with a
// data directory that a broker of this tree can go on with. Its sessions are short: a broker
// that was killed can register again only when its old session has ended. It soon writes down
// which records were deleted: Kafka forgets that when it is killed before.
const kafkaProperties = `process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://{address},CONTROLLER://{controller}
advertised.listeners=PLAINTEXT://{address}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
controller.listener.names=CONTROLLER
log.dirs={dir}/data
offsets.topic.replication.factor=1
offsets.topic.num.partitions=3
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=3
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
group.initial.rebalance.delay.ms=0
broker.session.timeout.ms=2000
broker.heartbeat.interval.ms=500
log.cleaner.backoff.ms=200
log.initial.task.delay.ms=500
log.flush.start.offset.checkpoint.interval.ms=500
`

// KafkaClusterID is any.
const KafkaClusterID = "conformanceClusterId00"

// KafkaOptions is how a node of Apache Kafka differs from the simplest one.
type KafkaOptions struct {
	// Standalone: its voters are in the metadata, not in its settings.
	Standalone bool
	// Format are further arguments of the storage tool.
	Format []string
	// Settings are further lines of its properties. Of two that set the same, the last counts.
	Settings []string
}

// NewKafka prepares Apache Kafka itself, from the class path of its tools, in a directory.
func NewKafka(ctx context.Context, tools *java.Tools, dir string, o KafkaOptions) (*Broker, error) {
	properties := filepath.Join(dir, "kafka.properties")
	b, err := New([]string{"java", "-Xmx384m", "-XX:+UseSerialGC",
		"-Dlog4j2.configurationFile=" + tools.LogConfigFile, "-cp", tools.ClassPath, "kafka.Kafka",
		properties}, dir)
	if err != nil {
		return nil, err
	}
	b.Timeout *= TimeoutFactor
	b.logPath = filepath.Join(dir, "kafka.log")
	controller, err := loopback.FreeAddress()
	if err != nil {
		return nil, err
	}
	format := []string{"format", "-t", KafkaClusterID, "-c", properties}
	voters := "controller.quorum.voters=1@{controller}\n"
	if o.Standalone {
		format = append(format, "--standalone")
		voters = "controller.quorum.bootstrap.servers={controller}\n"
	}
	text := strings.NewReplacer("{address}", b.Address, "{controller}", controller, "{dir}", dir).
		Replace(kafkaProperties + voters + strings.Join(o.Settings, "\n") + "\n")
	if err := os.WriteFile(properties, []byte(text), 0o600); err != nil {
		return nil, err
	}
	if _, err := tools.Run(ctx, nil, "storage", append(format, o.Format...)...); err != nil {
		return nil, fmt.Errorf("format Kafka's directory: %w", err)
	}
	return b, nil
}
