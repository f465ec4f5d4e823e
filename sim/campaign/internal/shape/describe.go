package shape

import (
	"fmt"
	"strings"

	"odradek/core/base/readable"
	"odradek/core/base/units"
	"odradek/core/metadata/config"
)

// String describes the shape for a run's report, with one line for each subject.
func (s *Shape) String() string {
	text := fmt.Sprintf("cluster: %s with %s; journal of %s of %v", count(s.Nodes, "broker"),
		count(s.Shards, "shard"), count(s.Journal.FilesMax, "file"),
		units.ByteSize(s.Journal.FileBytes))
	text += s.Roles.describe(s.Nodes) + s.Durability.String()
	if s.Variant != "" {
		text += "; based on workload " + s.Workload
	}
	if s.BackgroundFlush {
		text += "; flush.policy=background"
	}
	if s.BitRot {
		text += "; bit rot"
	}
	if s.LosesJournal {
		text += "; journal loss or Kafka round trip before the last restart"
	}
	if s.Takeover != 0 {
		text += "; starts from a Kafka log directory"
	}
	if s.Traits.Secured {
		text += "; secured"
	}
	if s.Traits.NodeTokens {
		text += "; nodes need an identity provider"
	}
	if s.HasFollower {
		text += "; standalone follower log"
	}
	text += s.Tiering.describe() + s.Healer.describe()
	text += s.describeLifetimes()
	if s.HasFixed() {
		text += "\nfixed settings:" + DescribeSettings(s.Fixed)[1:]
	}
	if s.Scenario != "" {
		text += "\nscenario: " + s.Scenario
	}
	text += s.describeClients()
	for _, t := range s.Topics {
		text += t.Describe()
	}
	if s.Streams != nil {
		text += s.Streams.describe()
	}
	if s.Groups != nil {
		text += s.Groups.describe(s.Topics)
	}
	return readable.Text(text + s.QueueNotes)
}

func (s *Shape) describeClients() string {
	var clients []string
	add := func(n int, noun string) {
		if n > 0 {
			clients = append(clients, count(n, noun))
		}
	}
	add(s.IdempotentProducers, "idempotent producer")
	add(s.PlainProducers, "plain producer")
	add(s.TxnProducers+s.Transformers, "transactional client")
	add(s.Consumers, "consumer")
	add(s.FrameFuzzers, "frame fuzzer")
	add(s.Probers, "prober")
	add(s.ModelClients, "model client")
	if len(clients) == 0 {
		return ""
	}
	return "\nclients: " + strings.Join(clients, ", ")
}

// Describe returns a newline and the topic's line in the description of a shape.
func (t Topic) Describe() string {
	return fmt.Sprintf("\ntopic %s: %s%s", t.Name, count(t.Partitions, "partition"),
		DescribeSettings(t.Settings))
}

func (g *Streams) describe() string {
	text := fmt.Sprintf("\nstreams group: %s with %s each, %s, subtopologies of %d and %d tasks, "+
		"session timeout %v", count(g.Processes, "instance"), count(g.Threads, "thread"),
		count(g.Standbys, "standby replica"), g.SourcePartitions, g.StorePartitions, g.Session)
	if g.Migrates {
		text += "; replaces a classic group"
	}
	return text
}

func (g *Groups) describe(topics []Topic) (text string) {
	for _, one := range g.Groups {
		static := 0
		for _, instance := range one.Instances {
			if instance != "" {
				static++
			}
		}
		protocol := one.Protocol.String()
		if one.Migrates {
			protocol += " or consumer"
		}
		protocol += " protocol"
		if one.Regex {
			protocol += " with regular expressions"
		}
		var subscribed []string
		for _, i := range one.Topics {
			subscribed = append(subscribed, topics[i].Name)
		}
		text += fmt.Sprintf("\ngroup %s: %s, %s (%d static), subscribes to %v, session timeout %v, "+
			"rebalance timeout %v", one.Name, protocol, count(len(one.Instances), "member"), static,
			subscribed, one.Session, one.Rebalance)
	}
	return text + "\ngroup coordinator:" + strings.TrimPrefix(DescribeSettings(g.settings), ";")
}

// DescribeSettings formats settings as "; name=value name=value", or returns "" if there are none.
func DescribeSettings(settings []config.Entry) (text string) {
	for i, entry := range settings {
		if i == 0 {
			text = ";"
		}
		text += " " + entry.Name + "=" + entry.Value
	}
	return text
}

func count[N ~int | ~int32 | ~int64](n N, noun string) string {
	return units.Plural(int64(n), noun)
}
