package cases

import (
	"context"
	"fmt"
	"maps"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/suite"
	"odradek/netio/wait"
)

// groupToolCases check that Kafka's group tools print the same output for this broker as for Apache
// Kafka.
func groupToolCases() []suite.Case {
	return []suite.Case{
		{Name: "groups/tools/describe", NeedsKafka: true, Run: groupToolsDescribe},
		{Name: "groups/tools/reset", NeedsKafka: true, Run: groupToolsReset},
		{Name: "groups/tools/console", NeedsKafka: true, Run: groupToolsConsole},
		{Name: "groups/tools/configs", NeedsKafka: true, Run: groupToolsConfigs},
	}
}

// groupToolTopic creates a topic with 100, 10 and 0 records in its three partitions.
func groupToolTopic(ctx context.Context, s *suite.Suite) (string, error) {
	topic, err := s.CreateTopic(ctx, 3)
	if err != nil {
		return "", err
	}
	var records []*kgo.Record
	for partition, count := range []int{100, 10} {
		for i := range count {
			records = append(records, &kgo.Record{Topic: topic, Partition: int32(partition),
				Value: fmt.Append(nil, i)})
		}
	}
	return topic, s.Franz().Send(ctx, records, kgo.UnknownTopicRetries(-1))
}

// groupToolsDescribe inspects a group of each protocol, first with one member and then empty.
func groupToolsDescribe(ctx context.Context, s *suite.Suite) error {
	programs, err := s.MemberPrograms(ctx)
	if err != nil {
		return err
	}
	topic, err := groupToolTopic(ctx, s)
	if err != nil {
		return err
	}
	var members []*clients.Member
	for _, protocol := range []string{clients.Classic, clients.Consumer} {
		group := topic + "-" + protocol
		m, err := clients.StartMember(programs[0], group, topic, group, protocol)
		if err != nil {
			return err
		}
		defer m.Kill()
		members = append(members, m)
	}
	err = wait.For(ctx, suite.PollInterval, stableTimeout, func() error {
		for _, m := range members {
			if n := m.Consumed(); n != 110 {
				return fmt.Errorf("%s consumed %d records, want 110; output: %s", m.Name, n, m.Output())
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	classic, consumer := members[0].Name, members[1].Name
	if err := s.ToolSteps(ctx, activeGroupSteps(classic, consumer, topic)...); err != nil {
		return err
	}
	for _, m := range members {
		if err := m.Stop(); err != nil {
			return err
		}
	}
	return s.ToolSteps(ctx, emptyGroupSteps(classic, consumer, topic)...)
}

// activeGroupSteps returns the steps for a classic and a consumer group. Each has one franz-go
// member, which has consumed the whole topic.
func activeGroupSteps(classic, consumer, topic string) []suite.ToolStep {
	const member = " +[A-Za-z0-9+/=_-]+ +/127.0.0.1 +kgo"
	const coordinator = ` +\S+ +\(1\)`
	row := func(group, rest string) string { return group + " +" + topic + rest + member + " *\n" }
	both := " --group " + classic + " --group " + consumer
	return []suite.ToolStep{
		{Line: "consumer-groups --describe --group " + classic, Want: row(classic, " +0 +100 +100 +0") +
			row(classic, " +1 +10 +10 +0") + row(classic, " +2 +- +0 +-")},
		{Line: "consumer-groups --describe --offsets --verbose --group " + consumer,
			Want: row(consumer, " +0 +0 +100 +100 +0") + row(consumer, " +1 +0 +10 +10 +0") +
				row(consumer, " +2 +- +- +0 +-")},
		{Line: "consumer-groups --describe --members --verbose --group " + classic,
			Want: classic + member + " +3 +- +" + topic + ":0,1,2 +- +-"},
		{Line: "consumer-groups --describe --members --verbose --group " + consumer,
			Want: consumer + member + ` +3 +\d+ +` + topic + `:0,1,2 +\d+ +` + topic + ":0,1,2"},
		{Line: "consumer-groups --describe --state" + both, Want: inAnyOrder(
			classic+coordinator+" +range +Stable +1\n",
			consumer+coordinator+" +(uniform|range) +Stable +1\n")},
		{Line: "consumer-groups --list --type consumer", Want: consumer + " +Consumer"},
		{Line: "groups --list", Want: "GROUP +TYPE +PROTOCOL.*" + classic + " +Classic +consumer"},
		{Line: "groups --list --group-type consumer", Want: consumer + " +Consumer +consumer"},
		{Line: "consumer-groups --reset-offsets --to-earliest --execute --topic " + topic +
			" --group " + classic, Want: "can only be reset if the group '" + classic +
			"' is inactive, but the current state is Stable"},
		{Line: "consumer-groups --delete --group " + consumer,
			Want: "could not be deleted due to: .*GroupNotEmptyException"},
		{Line: "consumer-groups --delete-offsets --topic " + topic + " --group " + classic,
			Want: topic + " +0 +Error: .*GroupSubscribedToTopicException"},
	}
}

func inAnyOrder(a, b string) string { return "(" + a + ".*" + b + "|" + b + ".*" + a + ")" }

// emptyGroupSteps returns the steps that inspect and delete the groups after their members have
// left.
func emptyGroupSteps(classic, consumer, topic string) []suite.ToolStep {
	both := " --group " + classic + " --group " + consumer
	return []suite.ToolStep{
		{Line: "consumer-groups --describe --group " + classic,
			Want: "'" + classic + "' has no active members.*" +
				classic + " +" + topic + " +0 +100 +100 +0 +- +- +-"},
		{Line: "consumer-groups --describe --state --group " + classic,
			Want: classic + ` .* - +Empty +0`},
		{Line: "consumer-groups --describe --members --group " + consumer,
			Want: "'" + consumer + "' has no active members"},
		{Line: "consumer-groups --list --state empty", Want: consumer + " +Empty"},
		{Line: "consumer-groups --delete" + both,
			Want: `Deletion of requested consumer groups \(.*\) was successful`},
		{Line: "consumer-groups --describe --group " + classic, Want: "Group " + classic + " not found"},
		{Line: "consumer-groups --delete --group " + consumer,
			Want: "could not be deleted due to: .*GroupIdNotFoundException"},
	}
}

// resetStep is one invocation of kafka-consumer-groups, and the committed offsets expected after
// it.
type resetStep struct {
	arguments string
	want      string // a pattern for a single line, because the order of lines varies
	committed map[int32]int64
}

// groupToolsReset resets a group's offsets with each strategy, and then deletes them.
func groupToolsReset(ctx context.Context, s *suite.Suite) error {
	topic, err := groupToolTopic(ctx, s)
	if err != nil {
		return err
	}
	client, err := s.Franz().Open()
	if err != nil {
		return err
	}
	defer client.Close()
	admin, group := kadm.NewClient(client), topic+"-reset"
	start := kadm.Offsets{}
	start.AddOffset(topic, 0, 50, -1)
	start.AddOffset(topic, 1, 5, -1)
	if err := admin.CommitAllOffsets(ctx, group, start); err != nil {
		return err
	}
	file, err := s.WriteFile("reset-offsets.csv", []byte(topic+",0,33\n"+topic+",1,3\n"))
	if err != nil {
		return err
	}
	for _, step := range resetSteps(group, topic, file) {
		line := "consumer-groups " + step.arguments + " --group " + group
		if err := s.ToolSteps(ctx, suite.ToolStep{Line: line, Want: step.want}); err != nil {
			return err
		}
		if err := checkCommitted(ctx, admin, group, topic, step.committed); err != nil {
			return fmt.Errorf("%s: %w", line, err)
		}
	}
	return nil
}

// resetSteps assumes a groupToolTopic with committed offsets 50 and 5 in partitions 0 and 1.
func resetSteps(group, topic, file string) []resetStep {
	line := func(partition, offset int) string {
		return fmt.Sprintf("%s +%s +%d +%d *\n", group, topic, partition, offset)
	}
	type at = map[int32]int64
	const reset = "--reset-offsets "
	all, one := reset+"--all-topics ", reset+"--topic "+topic
	return []resetStep{
		{all + "--to-earliest --dry-run", line(0, 0), at{0: 50, 1: 5}},
		{all + "--to-current --export --dry-run", topic + ",0,50\n", at{0: 50, 1: 5}},
		{all + "--to-current --execute", line(0, 50), at{0: 50, 1: 5}},
		{all + "--shift-by -5 --execute", line(0, 45), at{0: 45, 1: 0}},
		{one + ":0 --to-offset 40 --execute", line(0, 40), at{0: 40, 1: 0}},
		{one + ":0 --to-offset 4000 --execute", line(0, 100), at{0: 100, 1: 0}},
		{one + " --to-earliest --execute", line(2, 0), at{0: 0, 1: 0, 2: 0}},
		{one + " --to-latest --execute", line(1, 10), at{0: 100, 1: 10, 2: 0}},
		{all + "--by-duration PT1H --execute", line(0, 0), at{0: 0, 1: 0, 2: 0}},
		{all + "--to-datetime 2100-01-01T00:00:00.000 --execute", line(0, 100),
			at{0: 100, 1: 10, 2: 0}},
		{reset + "--from-file " + file + " --execute", line(1, 3), at{0: 33, 1: 3, 2: 0}},
		{"--delete-offsets --topic " + topic + ":1", topic + " +1 +Successful", at{0: 33, 2: 0}},
		{"--delete-offsets --topic " + topic, topic + " +0 +Successful", at{}},
	}
}

// checkCommitted checks a group's committed offsets for a topic.
func checkCommitted(
	ctx context.Context, admin *kadm.Client, group, topic string, want map[int32]int64,
) error {
	offsets, err := admin.FetchOffsets(ctx, group)
	if err != nil {
		return err
	}
	got := map[int32]int64{}
	offsets.Each(func(o kadm.OffsetResponse) {
		if o.Err != nil {
			err = o.Err
		} else if o.Topic == topic && o.At >= 0 {
			got[o.Partition] = o.At
		}
	})
	if err == nil && !maps.Equal(got, want) {
		err = fmt.Errorf("%v is committed, want %v", got, want)
	}
	return err
}

// groupToolsConsole checks that the console consumer resumes from its group's committed offsets.
func groupToolsConsole(ctx context.Context, s *suite.Suite) error {
	topic, err := groupToolTopic(ctx, s)
	if err != nil {
		return err
	}
	client, err := s.Franz().Open()
	if err != nil {
		return err
	}
	defer client.Close()
	for _, protocol := range []string{clients.Classic, clients.Consumer} {
		group := topic + "-console-" + protocol
		done := int64(0)
		for _, count := range []int64{60, 50} {
			step := suite.ToolStep{
				Line: fmt.Sprintf("console-consumer --from-beginning --topic %s --group %s"+
					" --command-property group.protocol=%s --max-messages %d", topic, group, protocol, count),
				Want: fmt.Sprintf("Processed a total of %d messages", count)}
			if err := s.ToolSteps(ctx, step); err != nil {
				return err
			}
			done += count
			if err := checkCommittedSum(ctx, kadm.NewClient(client), group, done); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkCommittedSum checks the sum of a group's committed offsets.
func checkCommittedSum(ctx context.Context, admin *kadm.Client, group string, want int64) error {
	offsets, err := admin.FetchOffsets(ctx, group)
	if err != nil {
		return err
	}
	sum := int64(0)
	offsets.Each(func(o kadm.OffsetResponse) { sum += max(0, o.At) })
	if sum != want {
		return fmt.Errorf("%s has committed %d records, want %d", group, sum, want)
	}
	return nil
}

// groupToolsConfigs sets, describes and deletes dynamic group configs.
func groupToolsConfigs(ctx context.Context, s *suite.Suite) error {
	group := s.TopicName() + "-configs"
	entity := " --entity-type groups --entity-name " + group
	return s.ToolSteps(ctx,
		suite.ToolStep{Line: "configs --alter" + entity +
			" --add-config consumer.session.timeout.ms=50000,consumer.heartbeat.interval.ms=6000",
			Want: "Completed updating config for group " + group},
		suite.ToolStep{Line: "configs --describe" + entity, Want: "Dynamic configs for group " + group +
			".*consumer.heartbeat.interval.ms=6000 sensitive=false synonyms=" +
			"{DYNAMIC_GROUP_CONFIG:consumer.heartbeat.interval.ms=6000, " +
			"DEFAULT_CONFIG:group.consumer.heartbeat.interval.ms=5000}.*" +
			"consumer.session.timeout.ms=50000"},
		suite.ToolStep{Line: "configs --alter" + entity + " --add-config consumer.session.timeout.ms=1",
			Want: "consumer.session.timeout.ms must be (in the range|greater than or equal to)"},
		suite.ToolStep{Line: "configs --alter" + entity + " --add-config no.such.config=1",
			Want: "Unknown group config name: no.such.config"},
		suite.ToolStep{Line: "configs --alter" + entity + " --delete-config consumer.session.timeout.ms",
			Want: "Completed updating config for group " + group},
		suite.ToolStep{Line: "configs --describe --all" + entity,
			Want: "consumer.heartbeat.interval.ms=6000.*consumer.session.timeout.ms=45000 " +
				"sensitive=false synonyms={DEFAULT_CONFIG:group.consumer.session.timeout.ms=45000}"},
		suite.ToolStep{Line: "configs --describe --entity-type groups",
			Want: "Dynamic configs for group " + group},
	)
}
