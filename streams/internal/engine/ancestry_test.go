package engine_test

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/client/manifest"
	"odradek/core/protocol/ancestry"
	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
)

func TestAncestry(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"unfinished restore":       unfinishedRestore,
		"output restored by name":  outputRestoredByName,
		"match restored by name":   matchRestoredByName,
		"restore without ancestry": restoreWithoutAncestry,
	})
}

// restoredCluster runs the word count on a cluster whose ancestry the test supplies.
type restoredCluster struct {
	gateway.Gateway
	f          *fixture
	engine     *engine.Engine
	unfinished bool
	topics     map[string]ancestry.Topic
	offsets    ancestry.Offsets
	routed     bool   // the next start chooses the output per record
	archived   bool   // the next start also writes the archives
	denied     string // a topic that the engine may not describe
}

// newRestoredCluster returns once the engine has counted some words.
func newRestoredCluster(f *fixture) *restoredCluster {
	cluster := suite.Must(franz.New(
		f.Context(), slog.New(slog.DiscardHandler), kgo.SeedBrokers(f.cluster.Addrs()...)))
	f.Cleanup(cluster.Close)
	c := &restoredCluster{Gateway: cluster, f: f, topics: map[string]ancestry.Topic{}}
	c.start()
	f.Cleanup(func() { suite.NoError(f, c.engine.Close()) })
	suite.NoError(f, c.count())
	return c
}

func (c *restoredCluster) DescribeAncestry(names []string) (ancestry.Report, error) {
	if slices.Contains(names, c.denied) {
		return ancestry.Report{}, gateway.ErrAuthorization
	}
	report, err := c.Gateway.DescribeAncestry(names)
	report.Unfinished = c.unfinished
	report.HasStore = true
	report.Offsets = c.offsets
	for i := range report.Topics {
		report.Topics[i].Ancestors = c.topics[names[i]].Ancestors
		report.Topics[i].Losses = c.topics[names[i]].Losses
	}
	return report, err
}

// NewReader denies reading the output, for which an application needs no permission.
func (c *restoredCluster) NewReader(config gateway.ReaderConfig) (gateway.Reader, error) {
	reader, err := c.Gateway.NewReader(config)
	return deniedOutput{reader}, err
}

type deniedOutput struct{ gateway.Reader }

func (r deniedOutput) Poll(timeout time.Duration) ([]gateway.Batch, error) {
	batches, err := r.Reader.Poll(timeout)
	for i, b := range batches {
		if b.Topic == "counts" {
			batches[i] = gateway.Batch{TopicPartition: b.TopicPartition, Err: gateway.ErrAuthorization}
		}
	}
	return batches, err
}

func (c *restoredCluster) start() {
	t := streams.NewTopology("app")
	to := streams.Destination[string, int64]{Topic: "counts"}
	if c.routed {
		to.Topic = ""
		to.TopicFor = func(streams.Record[string, int64]) string { return "counts" }
	}
	lines := streams.FromPattern(t, "lines.*", streams.String, streams.String)
	if c.archived {
		archive(t, lines)
	}
	streams.GroupBy(streams.FlatMapValues(lines, strings.Fields), "words",
		func(_, word string) string { return word }, streams.String, streams.String).
		Count("counts").ToStream().ToWith(to, streams.String, streams.Decimal)
	c.engine = suite.Must(engine.New(engine.Config{Graph: suite.Must(graph.Of(t).Build()),
		Gateway: c, InstanceID: "1", MaintenanceInterval: 100 * time.Millisecond}))
}

func (c *restoredCluster) until(what string, done func() bool) (err error) {
	c.f.await(what, func() bool {
		err = c.engine.Step()
		return err != nil || done()
	})
	return err
}

// count processes a line of ten words.
func (c *restoredCluster) count() error {
	before := c.engine.View().Processed
	c.f.write(10)
	return c.until("the input", func() bool { return c.engine.View().Processed >= before+11 })
}

// acceptStop expects the engine to stop, also after a restart, until the incident is accepted.
func (c *restoredCluster) acceptStop(text string) {
	var stop *manifest.IncidentError
	for range 2 {
		err := c.until("a stop", func() bool { return false })
		if !errors.As(err, &stop) || !strings.Contains(err.Error(), text) {
			c.f.Fatalf("the engine stopped with %v, want an incident with %q", err, text)
		}
		suite.NoError(c.f, c.engine.Close())
		c.start()
	}
	log := manifest.Log{Gateway: c, Application: "app"}
	suite.NoError(c.f, log.Record(manifest.Incident{ID: stop.ID, Accepted: true}))
	suite.NoError(c.f, c.count())
}

func unfinishedRestore(f *fixture) {
	c := newRestoredCluster(f)
	c.unfinished = true
	suite.NoError(f,
		c.until("an empty group", func() bool { return suite.Must(c.CountMembers("app")) == 0 }))
	c.unfinished = false
	suite.NoError(f, c.count())
	f.expectCounts()
}

// outputRestoredByName also shows that an acceptance does not cover the next restore.
func outputRestoredByName(f *fixture) {
	c := newRestoredCluster(f)
	var ancestors []ancestry.Ancestor
	for i, text := range []string{"results are lost", "damaged backup"} {
		id := c.engine.Topics().IDs["counts"]
		suite.NoError(f, c.DeleteTopics([][16]byte{id}))
		suite.NoError(f, c.CreateTopics([]gateway.TopicSpec{{Name: "counts", Partitions: 2}}))
		ancestors = append(ancestors, ancestry.Ancestor{ID: id, HasLoss: i == 1})
		c.topics["counts"] = ancestry.Topic{Ancestors: ancestors}
		c.acceptStop(text)
	}
	if count := string(f.read("counts", 1)[0].Value); count != "3" {
		f.Errorf("the count is %s, want 3", count)
	}
}

func matchRestoredByName(f *fixture) {
	c := newRestoredCluster(f)
	suite.NoError(f, c.CreateTopics([]gateway.TopicSpec{{Name: "lines2", Partitions: 1}}))
	f.produce("lines2", "", "counted before")
	deleted := ancestry.Ancestor{ID: [16]byte{1}, Ends: []int64{1}}
	c.topics["lines2"] = ancestry.Topic{Ancestors: []ancestry.Ancestor{deleted}}
	c.acceptStop("offset of lines2-0 was not restored")
	f.expectCounts()
}

func restoreWithoutAncestry(f *fixture) {
	stamp := manifest.Stamp{}.WithInput(manifest.ID{1}, 0).WithDeployment(manifest.ID{2}, 1, "")
	var offsets kadm.Offsets
	offsets.Add(kadm.Offset{Topic: "lines", LeaderEpoch: -1, Metadata: "odradek1:" + stamp.String()})
	suite.NoError(f, f.admin.CommitAllOffsets(f.Context(), "app", offsets))
	f.start(wordCount(), streams.Config{}).expectError("come from another cluster")
}
