package server

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"odradek/dev/conformance/internal/tools"
	"odradek/netio/loopback"
)

// kafkaProperties configures one Apache Kafka node as broker and controller, with a log directory
// that Odradek can take over. The broker session is short, because a killed broker cannot register
// again until its session expires. Log start offsets are checkpointed often, because Kafka loses
// the effect of DeleteRecords if it is killed before the next checkpoint.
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

// KafkaClusterID is an arbitrary valid cluster ID.
const KafkaClusterID = "conformanceClusterId00"

// KafkaOptions customizes an Apache Kafka node.
type KafkaOptions struct {
	// Standalone selects a dynamic quorum instead of controller.quorum.voters.
	Standalone bool
	// Format holds extra arguments for kafka-storage format.
	Format []string
	// Settings holds extra lines for the properties file. They override the defaults.
	Settings []string
}

// NewKafka configures and formats an Apache Kafka node in dir, but does not start it.
func NewKafka(ctx context.Context, tools *tools.Java, dir string, o KafkaOptions) (*Broker, error) {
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
