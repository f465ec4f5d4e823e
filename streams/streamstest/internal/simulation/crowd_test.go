package simulation_test

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/dev/testkit/suite"
	"odradek/sim/testbed"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/topics"
)

const appendTime = 100 * time.Millisecond

// slowAppends delays each append, and makes the first one lose to another record.
type slowAppends struct {
	gateway.Gateway
	disturbed *bool
}

func (s slowAppends) NewProducer(config gateway.ProducerConfig) (gateway.Producer, error) {
	if err := s.Sleep(appendTime); err != nil {
		return nil, err
	}
	p, err := s.Gateway.NewProducer(config)
	if err == nil && !*s.disturbed {
		*s.disturbed = true
		p.Send(manifestLog, gateway.Record{Key: []byte("other"), Value: []byte("{}")})
	}
	return p, err
}

var manifestLog = gateway.TopicPartition{Topic: manifest.LogTopic("wordcount")}

// The members of a new application all try to append its first revision.
func TestManyMembersDeployAtOnce(t *testing.T) {
	suite.LongOnly(t)
	const members, recordsMax = 40, 600
	bed := testbed.New(testbed.Config{Brokers: 1})
	bed.CreateTopics([]gateway.TopicSpec{
		{Name: "lines", Partitions: 1}, {Name: "counts", Partitions: 1}})
	var done []func() bool
	var disturbed bool
	for i := range members {
		setup := topics.Setup{Graph: suite.Must(graph.Of(wordCount()).Build()),
			Logger: slog.New(slog.DiscardHandler), Existing: new([]string),
			Log: &manifest.Log{Application: "wordcount", Writer: fmt.Sprint(i)}}
		done = append(done, bed.Spawn("set up", func(g gateway.Gateway) error {
			setup.Gateway = slowAppends{g, &disturbed}
			setup.Log.Gateway = setup.Gateway
			if err := g.Sleep(time.Duration(i) * appendTime / members); err != nil {
				return err
			}
			_, err := setup.Run()
			return err
		}))
	}
	isRunning := func(done func() bool) bool { return !done() }
	if !bed.Await(func() bool { return !slices.ContainsFunc(done, isRunning) }) {
		t.Fatal("the members have not agreed on a manifest")
	}
	var ends []int64
	bed.Do("count the appends", func(g gateway.Gateway) (err error) {
		ends, err = g.ListOffsets(gateway.HighWatermark, []gateway.TopicPartition{manifestLog})
		return err
	})
	if f := bed.Close().Failure; f != nil {
		t.Fatal(f)
	}
	t.Log(ends)
	if ends[0] > recordsMax {
		t.Errorf("%d members have appended %d records", members, ends[0])
	}
}
