package engine_test

import (
	"fmt"
	"strings"
	"testing"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/core/protocol/ancestry"
	"odradek/dev/testkit/suite"
	"odradek/streams"
)

// archives is a number of topics whose names exceed the offset metadata.
const archives = 14

func archiveTopic(i int) string { return fmt.Sprint(strings.Repeat("a", 240), i) }

// archive joins the line "archive" with a global table, and routes it to all archives.
func archive(t *streams.Topology, lines *streams.Stream[string, string]) {
	names := streams.FlatMapValues(lines, func(line string) (names []string) {
		for i := 0; i < archives && line == "archive"; i++ {
			names = append(names, archiveTopic(i))
		}
		return names
	})
	rates := streams.FromGlobalTable(t, "rates", "rates", streams.String, streams.String)
	names = streams.LeftJoinGlobal(names, rates,
		func(_, name string) string { return name },
		func(name string, _ *string) string { return name })
	names.To("index", streams.String, streams.String)
	names.ToWith(streams.Destination[string, string]{
		TopicFor: func(r streams.Record[string, string]) string { return r.Value },
	}, streams.String, streams.String)
}

func TestOmittedTopics(t *testing.T) {
	suite.LongOnly(t)
	restored := func(topic string) func(*fixture) {
		return func(f *fixture) {
			c := newOverflowedCluster(f)
			for range 2 { // the first restore precedes the start, and the second one follows it
				c.restoreEmpty(topic)
				c.acceptStop(topic)
			}
		}
	}
	scenarios(t, map[string]func(*fixture){
		"routed":   restored(archiveTopic(0)),
		"declared": restored("index"),
		"global":   restored("rates"),
		"lost tail after a repair": func(f *fixture) {
			c := newOverflowedCluster(f)
			c.restoreEmpty("counts")
			c.acceptStop("results are lost")
			c.loseTails(archiveTopic(0), 0)
			c.acceptStop("results may be lost")
		},
		"unrelated": func(f *fixture) {
			c := newOverflowedCluster(f)
			c.restoreEmpty(archiveTopic(0))
			c.topics[archiveTopic(0)].Ancestors[0].ID = [16]byte{1}
			suite.NoError(f, c.count())
		},
	})
}

// newOverflowedCluster returns an engine that has yet to start, and whose commits omit topics.
func newOverflowedCluster(f *fixture) *restoredCluster {
	c := newRestoredCluster(f)
	suite.NoError(f, c.CreateTopics([]gateway.TopicSpec{{Name: "rates", Partitions: 2}}))
	c.archived = true
	c.restart()
	producer := suite.Must(c.NewProducer(gateway.ProducerConfig{Timeout: waitMax}))
	defer producer.Close()
	for _, p := range (gateway.Topic{Name: "lines", Partitions: 2}).All() {
		producer.Send(p, gateway.Record{Value: []byte("archive"), Timestamp: c.Now().UnixMilli()})
	}
	suite.NoError(f, producer.Commit(gateway.Generation{}, nil).Err)
	suite.NoError(f, c.until("the archives", func() bool { return c.engine.View().Processed >= 4 }))
	c.restart()

	// A later revision is then far from the records of the omitted topics.
	log := manifest.Log{Gateway: c, Application: "app"}
	for range 20 {
		suite.NoError(f, log.Refresh(manifest.ID{1}))
		suite.Must(log.Append(log.Latest))
	}
	return c
}

// restoreEmpty replaces a topic by a descendant without records.
func (c *restoredCluster) restoreEmpty(topic string) {
	id := suite.Must(c.DescribeTopics([]string{topic}))[0].ID
	suite.NoError(c.f, c.DeleteTopics([][16]byte{id}))
	suite.NoError(c.f, c.CreateTopics([]gateway.TopicSpec{{Name: topic, Partitions: 2}}))
	ancestors := append(c.topics[topic].Ancestors, ancestry.Ancestor{ID: id})
	c.topics[topic] = ancestry.Topic{Ancestors: ancestors}
}
