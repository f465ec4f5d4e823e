package simulation_test

import (
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/sim/testbed"
	"odradek/streams/internal/assign"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
)

// A delayed JoinGroup from an earlier process takes over the instance ID and fences the running
// instance. Few campaign seeds reach this case.
func TestAnInstanceSurvivesBeingFencedOnce(t *testing.T) {
	bed := testbed.New(testbed.Config{Brokers: 1})
	bed.CreateTopics([]gateway.TopicSpec{
		{Name: "lines", Partitions: 1}, {Name: "counts", Partitions: 1}})
	topology, err := graph.Of(wordCount()).Build()
	if err != nil {
		t.Fatal(err)
	}
	bed.Do("run the instance", func(g gateway.Gateway) error {
		e, err := engine.New(engine.Config{Graph: topology, Gateway: g, InstanceID: "1"})
		for err == nil && e.View().Rebalances < 1 {
			err = e.Step()
		}
		if err == nil {
			err = joinAs(g, "1")
		}
		for err == nil && e.View().Rebalances < 2 {
			err = e.Step()
		}
		return err
	})
	if f := bed.Close().Failure; f != nil {
		t.Fatal(f)
	}
}

func joinAs(g gateway.Gateway, instanceID string) error {
	m, err := g.NewMember(gateway.MemberConfig{Group: "wordcount", InstanceID: instanceID,
		ProtocolType: assign.ProtocolType, Protocol: assign.Protocol,
		SessionTimeout: time.Minute, RebalanceTimeout: time.Minute, HeartbeatInterval: time.Hour,
		Assign: func([]gateway.MemberMetadata) ([][]byte, error) { return nil, nil }})
	if err == nil {
		_, err = m.Join(nil)
	}
	return err
}
