package engine_test

import (
	"slices"
	"testing"

	"odradek/client/gateway"
	"odradek/core/protocol/ancestry"
	"odradek/dev/testkit/suite"
)

func TestLosses(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"partitions":    lostPartitions,
		"harmless":      harmlessLosses,
		"commits":       lostCommits,
		"routed output": lostRoutedOutput,
	})
}

// loseTails reports that both partitions of a topic have lost their records from an offset on.
func (c *restoredCluster) loseTails(topic string, start int64) {
	c.topics[topic] = ancestry.Topic{Losses: []ancestry.Loss{
		{Partition: 0, Start: start, End: start + 1, Tail: true},
		{Partition: 1, Start: start, End: start + 1, Tail: true},
	}}
}

func (c *restoredCluster) loseOffsets() {
	c.offsets = ancestry.Offsets{Partitions: 1, Losses: []ancestry.Loss{{End: 1, Tail: true}}}
}

func (c *restoredCluster) restart() {
	suite.NoError(c.f, c.engine.Close())
	c.start()
}

func lostPartitions(f *fixture) {
	c := newRestoredCluster(f)
	for topic, text := range map[string]string{
		changelogTopic: "its store may lack updates",
		repartition:    "unprocessed records may be lost",
		"lines":        "may include lost input",
		"counts":       "results may be lost",
	} {
		c.loseTails(topic, 0)
		c.acceptStop(text)
	}
}

// harmlessLosses also shows that a loss stays harmless after commits have passed it.
func harmlessLosses(f *fixture) {
	c := newRestoredCluster(f)
	c.restart()
	c.loseOffsets()
	suite.NoError(f, c.until("the tasks", func() bool { return len(c.engine.View().Tasks) > 0 }))
	for _, topic := range []string{"lines", changelogTopic, "counts"} {
		ends := suite.Must(c.ListOffsets(gateway.HighWatermark, c.engine.Topics().All(topic)))
		c.restart()
		c.loseTails(topic, slices.Max(ends))
		suite.NoError(f, c.count())
	}
	f.expectCounts()
}

// lostCommits moves the offsets back after an instance has checked its topics.
func lostCommits(f *fixture) {
	c := newRestoredCluster(f)
	inputs := slices.Concat(c.engine.Topics().All("lines"), c.engine.Topics().All(repartition))
	backup := suite.Must(c.PeekOffsets("app", inputs))
	suite.NoError(f, c.count())
	c.restart()
	suite.NoError(f, c.engine.Step())
	producer := suite.Must(c.NewProducer(gateway.ProducerConfig{Timeout: waitMax}))
	defer producer.Close()
	suite.NoError(f, producer.Commit(gateway.Generation{Group: "app", ID: -1}, backup).Err)
	c.loseOffsets()
	c.acceptStop("may be repeated")
}

func lostRoutedOutput(f *fixture) {
	c := newRestoredCluster(f)
	c.routed = true
	c.restart()
	suite.NoError(f, c.count())
	c.loseTails("counts", 0)
	c.acceptStop("results may be lost")

	c.restoreEmpty("counts")
	c.acceptStop("results are lost")

	c.denied = "counts"
	c.restart()
	suite.NoError(f, c.count())
}
