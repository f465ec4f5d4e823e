package gateway_test

import (
	"testing"
	"time"

	"odradek/internal/client/gateway"
	"odradek/sim/testbed"
)

func TestConfirmTopicsSeesPastAnIsolatedBroker(t *testing.T) {
	bed := testbed.New(testbed.Config{Seed: 1, Brokers: 3})
	names := []string{"events"}
	bed.CreateTopics([]gateway.TopicSpec{{Name: "events", Partitions: 1}})
	bed.Wait(time.Second)
	grown := bed.Spawn("add a partition", func(g gateway.Gateway) error {
		if err := g.Sleep(time.Second); err != nil { // until the broker is isolated
			return err
		}
		return g.CreatePartitions("events", 2)
	})
	counts := map[string]int32{}
	note := func(call string) func([]gateway.Topic, error) {
		return func(topics []gateway.Topic, err error) {
			if err != nil {
				t.Errorf("%s: %v", call, err)
			}
			for _, topic := range topics {
				counts[call] = topic.Partitions
			}
		}
	}
	bed.IsolateBroker(0, func(g gateway.Gateway) {
		for !grown() {
			_ = g.Sleep(time.Second) // nothing stops the gateway
		}
		_ = g.Sleep(time.Second)
		note("describe")(g.DescribeTopics(names))
		note("confirm")(g.ConfirmTopics(names))
		note("confirm all")(g.ConfirmTopics(nil))
	})
	if failure := bed.Close().Failure; failure != nil {
		t.Fatal(failure, failure.Detail)
	}
	for call, want := range map[string]int32{"describe": 1, "confirm": 2, "confirm all": 2} {
		if counts[call] != want {
			t.Errorf("%s: %d partitions, want %d", call, counts[call], want)
		}
	}
}
