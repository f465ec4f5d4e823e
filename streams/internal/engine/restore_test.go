package engine_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/streams"
	"odradek/streams/internal/changelog"
	"odradek/streams/internal/engine"
)

func TestTopicPolicies(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"unsafe internal topics":    unsafeInternalTopics,
		"topics of tables":          topicsOfTables,
		"deleted changelog records": deletedChangelogRecords,
		"truncated changelog":       truncatedChangelog,
		"input replaced while read": inputReplacedWhileRead,
	})
}

// unsafeInternalTopics applies the commands that the error suggests.
func unsafeInternalTopics(f *fixture) {
	f.cluster.CreateTopic(changelogTopic, 2, "message.timestamp.type=LogAppendTime")
	f.cluster.CreateTopic(repartition, 2, "cleanup.policy=compact")
	err := f.start(wordCount(), streams.Config{}).wait()
	if err == nil {
		f.Fatal("Run accepted the topics")
	}
	for _, rest := range strings.Split(err.Error(), "`odradek configs alter topic ")[1:] {
		command, _, _ := strings.Cut(rest, "`")
		words := strings.Fields(command)
		var changes []kadm.AlterConfig
		for _, setting := range words[1:] {
			name, value, _ := strings.Cut(setting, "=")
			changes = append(changes, kadm.AlterConfig{Name: name, Value: &value})
		}
		f.succeed(f.admin.AlterTopicConfigs(f.Context(), changes, words[0]))
	}
	f.start(wordCount(), streams.Config{})
	f.write(5)
	f.expectCounts()
}

func topicsOfTables(f *fixture) {
	text := streams.String
	f.cluster.CreateTopic("theirs", 1)
	t := streams.NewTopology("app")
	lines := from(t, "lines")
	for _, topic := range []string{"global", "table", "both", "stream"} {
		lines.To(topic, text, text)
	}
	streams.FromGlobalTable(t, "theirs", "theirs", text, text)
	streams.FromGlobalTable(t, "global", "global", text, text)
	streams.FromGlobalTable(t, "both", "both", text, text)
	streams.FromTable(t, "table", "table", text, text)
	from(t, "both").Merge(from(t, "stream")).To("out", text, text)
	counts := lines.GroupByKey().Count("counts").ToStream()
	streams.MapValues(counts, func(int64) string { return "" }).To("rows", text, text)
	streams.SelectKey(counts, func(string, int64) string { return "" }).
		To("rekeyed", text, streams.Decimal)
	streams.WindowedBy(lines.GroupByKey(), streams.TumblingWindows(time.Hour).Grace(0)).
		Count("hourly").ToStream().To("windows", streams.TimeWindowed(text, time.Hour), streams.Decimal)
	f.start(t, streams.Config{}).awaitLog("recorded the topology")
	for topic, want := range map[string]string{"global": "compact 0", "table": "compact 0",
		"both": "compact 604800000", "stream": "delete 0", "theirs": "delete 0",
		"rows": "compact 604800000", "rekeyed": "delete 0", "windows": "delete 0"} {
		described, err := f.admin.DescribeTopicConfigs(f.Context(), topic)
		suite.NoError(f, err)
		values := map[string]string{}
		for _, c := range described[0].Configs {
			values[c.Key] = c.MaybeValue()
		}
		if got := values["cleanup.policy"] + " " + values["min.compaction.lag.ms"]; got != want {
			f.Errorf("the policy and compaction lag of %s are %s, want %s", topic, got, want)
		}
	}
}

func deletedChangelogRecords(f *fixture) {
	f.cluster.CreateTopic(changelogTopic, 2, "cleanup.policy=delete", "retention.ms=-1")
	config := streams.Config{StateDir: f.TempDir()}
	f.write(10)
	in := f.start(wordCount(), config)
	f.expectCounts()
	in.stop()
	ends, err := f.admin.ListEndOffsets(f.Context(), changelogTopic)
	suite.NoError(f, err)
	f.succeed(f.admin.DeleteRecords(f.Context(), ends.Offsets()))

	in = f.start(wordCount(), config)
	in.awaitLog("only the local state is complete")
	f.write(11)
	f.expectCounts()
	in.stop()
	f.start(wordCount(), streams.Config{}).expectError("run `odradek streams reset app --execute`")
}

// overstating makes tasks commit changelog ends that the changelogs do not reach.
type overstating struct{ gateway.Gateway }

type overstatingProducer struct{ gateway.Producer }

func (g overstating) NewProducer(config gateway.ProducerConfig) (gateway.Producer, error) {
	p, err := g.Gateway.NewProducer(config)
	return overstatingProducer{p}, err
}

func (p overstatingProducer) Flush() []gateway.Offset {
	ends := slices.Clone(p.Producer.Flush())
	for i := range ends {
		ends[i].Offset += 100
	}
	return ends
}

func truncatedChangelog(f *fixture) {
	s := steppedEngine{loseResponses: true}
	s.start(f, wordCount())
	s.Gateway = overstating{s.Gateway}
	f.write(1)
	s.until("the changelog's first commit", func(*engine.View) bool {
		ends, err := f.admin.ListCommittedOffsets(f.Context(), changelogTopic)
		return err == nil && max(ends[changelogTopic][0].Offset, ends[changelogTopic][1].Offset) > 0
	})
	f.await("the error about the missing records", func() bool {
		s.skew += 2 * time.Second
		return errors.Is(s.engine.Step(), changelog.ErrRecordsMissing)
	})
}

func inputReplacedWhileRead(f *fixture) {
	f.cluster.CreateTopic("in", 1)
	f.produce("in", "k", "old")
	in := f.start(copyTopic("in"), streams.Config{
		ClientOptions: []kgo.Opt{kgo.ConsiderMissingTopicDeletedAfter(time.Hour)}})
	f.read("out", 1)
	f.succeed(f.admin.DeleteTopic(f.Context(), "in"))
	in.awaitLog(gateway.ErrUnknownTopic.Error())
}

// With a retention of 0, every restore outlasts the retention.
func TestGlobalTableMissesTombstone(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := newFixture(t, nodetest.Setting("log.cleaner.backoff.ms", "20"))
	f.cluster.CreateTopic("tokens", 1, "cleanup.policy=compact", "delete.retention.ms=0",
		"segment.ms=1", "min.cleanable.dirty.ratio=0")
	config := streams.Config{StateDir: f.TempDir()}
	admitted := func(token string, total int) string {
		topology := streams.NewTopology("app")
		tokens := streams.FromGlobalTable(topology, "tokens", "tokens", streams.String, streams.String)
		streams.LeftJoinGlobal(from(topology, "lines"), tokens,
			func(_, token string) string { return token },
			func(_ string, owner *string) string {
				if owner == nil {
					return "nobody"
				}
				return *owner
			}).To("out", streams.String, streams.String)
		f.produce("lines", "k", token)
		defer f.start(topology, config).stop()
		return string(f.read("out", total)[total-1].Value)
	}
	f.produce("tokens", "revoked", "ada")
	if got := admitted("revoked", 1); got != "ada" {
		t.Fatalf("the token belongs to %s", got)
	}
	suite.NoError(f, f.client.ProduceSync(f.Context(),
		&kgo.Record{Topic: "tokens", Key: []byte("revoked")}).FirstErr())
	f.await("the removal of the tombstone", func() bool {
		f.produce("tokens", "valid", "bob")
		return string(f.read("tokens", 1)[0].Key) == "valid"
	})
	if got := admitted("revoked", 2) + " " + admitted("valid", 3); got != "nobody bob" {
		t.Errorf("the tokens belong to %s", got)
	}
}
