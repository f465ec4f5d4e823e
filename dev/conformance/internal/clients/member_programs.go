package clients

import (
	"context"
	"embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"odradek/dev/conformance/internal/history"
	"odradek/dev/conformance/internal/tools"
)

// memberSources holds a group member for each client library, written in that library's usual
// style.
//
//go:embed programs
var memberSources embed.FS

// memberFinder builds the MemberPrograms for one broker.
type memberFinder struct {
	dir       string // holds a copy of the embedded programs
	bootstrap string
	java      *tools.Java
}

// FindMemberPrograms returns the available clients, franz-go first, and the reasons why others are
// missing. It writes their programs below dir and installs them if possible. java may be nil.
func FindMemberPrograms(ctx context.Context, dir, bootstrap string, java *tools.Java) (
	programs []*MemberProgram, missing []string, err error) {
	if err := os.CopyFS(dir, memberSources); err != nil {
		return nil, nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, nil, err
	}
	programs = []*MemberProgram{{Name: "franz-go", parse: parseEvent,
		Protocols: []string{Classic, Consumer},
		command: func(topic, group, protocol string) []string {
			return []string{self, FranzMemberCommand, bootstrap, topic, group, protocol}
		}}}
	f := memberFinder{dir: filepath.Join(dir, "programs"), bootstrap: bootstrap, java: java}
	for _, find := range []func(context.Context) (*MemberProgram, error){
		f.sarama, f.kcat, f.confluent, f.kafkaPython, f.kafkajs,
	} {
		if p, err := find(ctx); err != nil {
			missing = append(missing, err.Error())
		} else {
			programs = append(programs, p)
		}
	}
	if java != nil {
		programs = append(programs, f.verifiable(), f.console())
	}
	return programs, missing, nil
}

// parseEvent parses a line in the format of package history, which the embedded programs print.
func parseEvent(line, _ string) []history.Event {
	if e, ok := history.Parse(line); ok {
		return []history.Event{e}
	}
	return nil
}

// scripted returns a MemberProgram that runs command with the arguments BOOTSTRAP TOPIC GROUP
// SESSION_MS HEARTBEAT_MS.
func (f memberFinder) scripted(name string, command ...string) *MemberProgram {
	return &MemberProgram{Name: name, Protocols: []string{Classic},
		parse: parseEvent,
		command: func(topic, group, _ string) []string {
			return append(command[:len(command):len(command)], f.bootstrap, topic, group,
				fmt.Sprint(sessionTimeout.Milliseconds()), fmt.Sprint(heartbeatInterval.Milliseconds()))
		}}
}

func (f memberFinder) sarama(ctx context.Context) (*MemberProgram, error) {
	binary, err := tools.BuildGoProgram(ctx, f.dir, "sarama.go.txt", "sarama_transactions.go.txt")
	if err != nil {
		return nil, fmt.Errorf("sarama cannot be built: %w", err)
	}
	p := f.scripted("sarama", binary)
	p.TransactionCommand = []string{binary, "transact"}
	return p, nil
}

func (f memberFinder) confluent(ctx context.Context) (*MemberProgram, error) {
	p := f.scripted("confluent-kafka", tools.Python, filepath.Join(f.dir, "confluent.py"))
	p.TransactionCommand = []string{tools.Python, filepath.Join(f.dir, "confluent_transactions.py")}
	return p, tools.InstallConfluentKafka(ctx)
}

func (f memberFinder) kafkaPython(ctx context.Context) (*MemberProgram, error) {
	p := f.scripted("kafka-python", tools.Python, filepath.Join(f.dir, "kafka_python.py"))
	return p, tools.InstallKafkaPython(ctx)
}

func (f memberFinder) kafkajs(ctx context.Context) (*MemberProgram, error) {
	node, err := tools.InstallKafkaJS(ctx, filepath.Join(f.dir, "kafkajs.js"))
	return f.scripted("kafkajs", node...), err
}

// kcat returns the MemberProgram for kcat -G, which commits automatically and does not print its
// commits. If a signal arrives while it waits for a record, it commits that record without printing
// it (kcat.c, consume_cb).
func (f memberFinder) kcat(ctx context.Context) (*MemberProgram, error) {
	err := tools.InstallKcat(ctx)
	p := &MemberProgram{Name: "kcat", Protocols: []string{Classic}, DropsRecord: true,
		parse: parseKcat}
	p.command = func(topic, group, _ string) []string {
		return []string{"kcat", "-b", f.bootstrap, "-u", "-f", "consumed %p %o %s\n",
			"-X", "partition.assignment.strategy=range", "-X", "auto.offset.reset=earliest",
			"-X", "auto.commit.interval.ms=200",
			"-X", fmt.Sprintf("session.timeout.ms=%d", sessionTimeout.Milliseconds()),
			"-X", fmt.Sprintf("heartbeat.interval.ms=%d", heartbeatInterval.Milliseconds()),
			"-G", group, topic}
	}
	return p, err
}

// These match the line that kcat prints when partitions are assigned or revoked.
var (
	kcatRebalance = regexp.MustCompile(`^% Group .* rebalanced .*: (assigned|revoked): (.*)$`)
	kcatPartition = regexp.MustCompile(`\[(\d+)\]`)
)

func parseKcat(line, _ string) []history.Event {
	now := Millis(time.Now())
	if strings.HasPrefix(line, "consumed ") {
		return parseEvent(fmt.Sprintf("%d %s", now, line), "")
	}
	found := kcatRebalance.FindStringSubmatch(line)
	if found == nil {
		return nil
	}
	var all []history.Event
	for _, p := range kcatPartition.FindAllStringSubmatch(found[2], -1) {
		all = append(all, parseEvent(fmt.Sprintf("%d %s %s", now, found[1], p[1]), "")...)
	}
	return all
}

// verifiable returns the MemberProgram for VerifiableConsumer, from Kafka's system tests.
func (f memberFinder) verifiable() *MemberProgram {
	return &MemberProgram{Name: "java", parse: parseVerifiable,
		Protocols: []string{Classic, Consumer},
		command: func(topic, group, protocol string) []string {
			arguments := []string{"--bootstrap-server", f.bootstrap, "--topic", topic,
				"--group-id", group, "--verbose", "--group-protocol", strings.ToUpper(protocol)}
			if protocol == Classic {
				arguments = append(arguments, "--session-timeout",
					fmt.Sprint(sessionTimeout.Milliseconds()))
			}
			return append([]string{"java"}, f.java.Arguments("verifiable-consumer", arguments)...)
		}}
}

// parseVerifiable parses one of VerifiableConsumer's JSON lines.
func parseVerifiable(line, topic string) []history.Event {
	type position struct {
		Topic     string
		Partition int32
		Offset    history.Offset
	}
	var event struct {
		Timestamp  history.Millis
		Name       string
		Partitions []position
		Offsets    []position
		Success    bool
		Value      string
		position
	}
	if json.Unmarshal([]byte(line), &event) != nil {
		return nil
	}
	var all []history.Event
	each := func(kind history.Kind, positions []position) {
		for _, p := range positions {
			if p.Topic == topic {
				all = append(all, history.Event{At: event.Timestamp, Kind: kind,
					Partition: p.Partition, Offset: p.Offset, Value: event.Value})
			}
		}
	}
	switch event.Name {
	case "partitions_assigned":
		each(history.Assigned, event.Partitions)
	case "partitions_revoked":
		each(history.Revoked, event.Partitions)
	case "record_data":
		each(history.Consumed, []position{event.position})
	case "offsets_committed":
		if event.Success {
			each(history.Committed, event.Offsets)
		}
	}
	return all
}

// console returns the MemberProgram for Kafka's console consumer, which prints neither its
// assignments nor its commits.
func (f memberFinder) console() *MemberProgram {
	return &MemberProgram{Name: "java-console", Silent: true, parse: parseConsole,
		Protocols: []string{Classic, Consumer},
		command: func(topic, group, protocol string) []string {
			arguments := []string{"--bootstrap-server", f.bootstrap, "--topic", topic,
				"--group", group, "--from-beginning",
				"--formatter-property", "print.partition=true",
				"--formatter-property", "print.offset=true",
				"--command-property", "auto.commit.interval.ms=200",
				"--command-property", "group.protocol=" + protocol}
			if protocol == Classic {
				arguments = append(arguments, "--command-property",
					fmt.Sprintf("session.timeout.ms=%d", sessionTimeout.Milliseconds()),
					"--command-property",
					fmt.Sprintf("heartbeat.interval.ms=%d", heartbeatInterval.Milliseconds()),
					"--command-property", "partition.assignment.strategy="+
						"org.apache.kafka.clients.consumer.RangeAssignor")
			}
			return append([]string{"java"}, f.java.Arguments("console-consumer", arguments)...)
		}}
}

// parseConsole reads "Partition:3\tOffset:17\tvalue".
func parseConsole(line, _ string) []history.Event {
	fields := strings.SplitN(line, "\t", 3)
	if len(fields) != 3 {
		return nil
	}
	partition, isPartition := strings.CutPrefix(fields[0], "Partition:")
	offset, isOffset := strings.CutPrefix(fields[1], "Offset:")
	if !isPartition || !isOffset {
		return nil
	}
	return parseEvent(fmt.Sprintf("%d consumed %s %s %s", Millis(time.Now()), partition, offset,
		fields[2]), "")
}
