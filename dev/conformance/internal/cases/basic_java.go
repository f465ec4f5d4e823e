package cases

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

// javaStep is one invocation of a Kafka tool.
type javaStep struct {
	// line is the tool's name and arguments, separated by spaces. An @ in line marks the place of the
	// --bootstrap-server flag. Without an @, the flag is appended.
	line string
	// want is a regular expression that must match the tool's stdout. If fails is set, the tool must
	// fail and want must match the error.
	want  string
	fails bool
}

// javaCases test Kafka's command-line tools.
func javaCases() []suite.Case {
	var all []suite.Case
	add := func(name string, run suite.Func) {
		all = append(all, suite.Case{Name: "java/" + name, NeedsKafka: true, Run: run})
	}
	for _, codec := range clients.AllCodecs {
		add("lines/"+codec, func(ctx context.Context, s *suite.Suite) error {
			return javaLines(ctx, s, codec)
		})
	}
	add("topics", javaTopics)
	add("topics-alter", javaTopicsAlter)
	add("configs-topic", javaTopicConfigs)
	add("configs-broker", javaBrokerConfigs)
	add("delete-records", javaDeleteRecords)
	add("cluster", javaCluster)
	add("dump-log", javaDumpLog)
	return all
}

// javaLines exchanges lines between the Java console tools and all other clients. The lines have no
// carriage returns, which Java would treat as line terminators.
func javaLines(ctx context.Context, s *suite.Suite, codec string) error {
	lines := bytes.ReplaceAll(suite.ExampleLines(), []byte("\r"), nil)
	console := s.JavaClient()
	readers := append(slices.Clip(s.Clients), console)
	if err := exchange(ctx, s, console, readers, codec, lines); err != nil {
		return err
	}
	for _, producer := range s.Clients {
		if !slices.Contains(producer.Codecs(), codec) {
			continue
		}
		if err := exchange(ctx, s, producer, []clients.Client{console}, codec, lines); err != nil {
			return fmt.Errorf("written with %s: %w", producer.Name(), err)
		}
	}
	return nil
}

// javaSteps runs the steps in order and stops at the first failure.
func javaSteps(ctx context.Context, s *suite.Suite, steps ...javaStep) error {
	for _, step := range steps {
		line := step.line
		if !strings.Contains(line, "@") {
			line += " @"
		}
		args := strings.Fields(strings.Replace(line, "@", "--bootstrap-server "+s.Bootstrap, 1))
		out, err := s.Java.Run(ctx, nil, args[0], args[1:]...)
		if step.fails {
			if err == nil {
				return fmt.Errorf("%s: it did not fail", step.line)
			}
			out = []byte(err.Error())
		} else if err != nil {
			return fmt.Errorf("%s: %w", step.line, err)
		}
		if !regexp.MustCompile("(?s)" + step.want).Match(out) {
			return fmt.Errorf("%s: want %q in %q", step.line, step.want, tools.Excerpt(string(out)))
		}
	}
	return nil
}

func javaTopics(ctx context.Context, s *suite.Suite) error {
	topic := s.TopicName()
	return javaSteps(ctx, s,
		javaStep{line: "topics --create --topic " + topic +
			" --partitions 3 --config retention.ms=600000", want: "Created topic " + topic},
		javaStep{line: "topics --create --topic " + topic, fails: true, want: "already exists"},
		javaStep{line: "topics --list", want: topic + "\n"},
		javaStep{line: "topics --describe --topic " + topic,
			want: "PartitionCount: 3\tReplicationFactor: 1\tConfigs: [^\n]*retention.ms=600000.*" +
				"Partition: 2\tLeader: \\d+\tReplicas: \\d+\tIsr: \\d+"},
	)
}

func javaTopicsAlter(ctx context.Context, s *suite.Suite) error {
	topic, err := s.CreateTopic(ctx, 3)
	if err != nil {
		return err
	}
	return javaSteps(ctx, s,
		javaStep{line: "topics --alter --topic " + topic + " --partitions 5"},
		javaStep{line: "topics --describe --topic " + topic, want: "PartitionCount: 5"},
		javaStep{line: "topics --alter --topic " + topic + " --partitions 4", fails: true},
		javaStep{line: "topics --delete --topic " + topic},
		javaStep{line: "topics --describe --topic " + topic, fails: true, want: "does not exist"},
	)
}

func javaTopicConfigs(ctx context.Context, s *suite.Suite) error {
	topic, err := s.CreateTopic(ctx, 1)
	if err != nil {
		return err
	}
	entity := " --entity-type topics --entity-name " + topic
	return javaSteps(ctx, s,
		javaStep{line: "configs --alter" + entity +
			" --add-config retention.ms=700000,cleanup.policy=[compact,delete]",
			want: "Completed updating config for topic " + topic},
		javaStep{line: "configs --describe" + entity,
			want: "cleanup.policy=compact,delete .*retention.ms=700000"},
		javaStep{line: "configs --alter" + entity + " --delete-config retention.ms"},
		javaStep{line: "configs --describe --all" + entity, want: "retention.ms=604800000"},
		javaStep{line: "configs --alter" + entity + " --add-config retention.ms=soon", fails: true,
			want: "Invalid value soon for configuration retention.ms"},
	)
}

func javaBrokerConfigs(ctx context.Context, s *suite.Suite) error {
	if s.Broker == nil {
		return suite.ErrExternal
	}
	topic, err := s.CreateTopic(ctx, 1)
	if err != nil {
		return err
	}
	entity := " --entity-type topics --entity-name " + topic
	all := " --entity-type brokers --entity-default"
	return javaSteps(ctx, s,
		javaStep{line: "configs --describe --entity-type brokers --entity-name 1 --all",
			want: "log.retention.hours=168"},
		javaStep{line: "configs --alter" + all + " --add-config log.retention.ms=650000"},
		javaStep{line: "configs --describe --all" + entity, want: "retention.ms=650000"},
		javaStep{line: "configs --alter" + all + " --delete-config log.retention.ms"},
	)
}

func javaDeleteRecords(ctx context.Context, s *suite.Suite) error {
	topic, err := s.NumberedTopic(ctx)
	if err != nil {
		return err
	}
	request := fmt.Sprintf(`{"partitions":[{"topic":%q,"partition":0,"offset":40}],"version":1}`,
		topic)
	file, err := s.WriteFile("delete-records.json", []byte(request))
	if err != nil {
		return err
	}
	return javaSteps(ctx, s,
		javaStep{line: "get-offsets --topic " + topic, want: topic + ":0:100\n"},
		javaStep{line: "delete-records --offset-json-file " + file, want: "low_watermark: 40"},
		javaStep{line: "get-offsets --topic " + topic + " --time earliest", want: topic + ":0:40\n"},
		javaStep{line: "get-offsets --topic " + topic + " --time latest", want: topic + ":0:100\n"},
		javaStep{line: "get-offsets --topic " + topic + " --time max-timestamp",
			want: topic + ":0:\\d+\n"},
	)
}

func javaCluster(ctx context.Context, s *suite.Suite) error {
	topic, err := s.NumberedTopic(ctx)
	if err != nil {
		return err
	}
	return javaSteps(ctx, s,
		javaStep{line: "cluster cluster-id", want: "Cluster ID: [A-Za-z0-9_-]{22}\n"},
		javaStep{line: "cluster list-endpoints", want: "(?i)127.0.0.1"},
		javaStep{line: "features @ describe", want: "Feature: metadata.version"},
		javaStep{line: "log-dirs --describe --topic-list " + topic,
			want: `"partition":"` + topic + `-0","size":[1-9]`},
		javaStep{line: "broker-api-versions", want: `Produce\(0\): .*Fetch\(1\)`},
	)
}

// javaDumpLog reads one of the broker's segments with kafka-dump-log.
func javaDumpLog(ctx context.Context, s *suite.Suite) error {
	if s.Broker == nil {
		return suite.ErrExternal
	}
	topic, err := s.NumberedTopic(ctx)
	if err != nil {
		return err
	}
	file := fmt.Sprintf("%s/data/%s-0/%020d.log", s.Broker.Dir, topic, 0)
	out, err := s.Java.Run(ctx, nil, "dump-log", "--deep-iteration", "--files", file)
	if err != nil {
		return err
	}
	if records := strings.Count(string(out), "| offset: "); records != 100 {
		return fmt.Errorf("%d records in the dump, want 100: %s", records, tools.Excerpt(string(out)))
	}
	return nil
}
