package controller

import (
	"fmt"
	"testing"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/order"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// withEligible returns a cluster with the ELR enabled and min.insync.replicas=2. The given brokers
// register DurableFeature.
func withEligible(t *testing.T, durable ...kafka.BrokerID) *threeBrokers {
	c := newThreeBrokers(t)
	c.apply(&record.FeatureLevelRecord{Name: EligibleFeature, Level: 1})
	c.setMinISR("2")
	for _, id := range durable {
		c.apply(&record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: kafka.BrokerEpoch(id),
			LogDirs:  []record.UUID{{15: 100 + byte(id)}},
			Features: []record.Feature{{Name: DurableFeature, Max: 1}}})
	}
	return c
}

func (c *threeBrokers) setMinISR(count string) {
	c.apply(&record.ConfigRecord{ResourceType: record.TopicResource, ResourceName: "t",
		Name: config.MinInsyncReplicas, Value: &count})
	c.apply(c.view.SettleEligible()...)
}

// do applies one scenario step to a broker.
func (c *threeBrokers) do(verb string, id kafka.BrokerID) {
	p := c.partition()
	switch verb {
	case "lags", "joins":
		members := []int32{}
		for _, member := range order.Without(p.ISR, id) {
			members = append(members, int32(member))
		}
		if verb == "joins" {
			members = append(members, int32(id))
		}
		c.setISR(members...)
	case "ends":
		c.apply(c.view.Fence(id)...)
	case "returns":
		c.apply(c.view.unfence(c.view.Image.Broker(id))...)
	case "gets a new disk":
		c.apply(c.view.moveDirectories(id, []record.UUID{{15: 200}})...)
	case "is damaged":
		records, _ := AlterPartition(c.view, nil, &kmsg.AlterPartitionRequest{Version: 3,
			BrokerID: int32(id), BrokerEpoch: int64(id), Topics: []kmsg.AlterPartitionRequestTopic{{
				TopicID: kafka.TopicID{1}, Partitions: []kmsg.AlterPartitionRequestTopicPartition{{}}}}})
		c.apply(records...)
	case "is unregistered":
		records, _ := UnregisterBroker(c.view, nil, &kmsg.UnregisterBrokerRequest{BrokerID: int32(id)})
		c.apply(records...)
	case "is enough in sync":
		c.setMinISR(fmt.Sprint(id))
	}
}

func TestELRMembership(t *testing.T) {
	type step struct {
		broker kafka.BrokerID
		verb   string
		// want is the leader, the ISR and the ELR.
		want string
	}
	twoLag := []step{{2, "lags", "1 [1 3] []"}, {3, "lags", "1 [1] [3]"}}
	for name, steps := range map[string][]step{
		"an eligible one takes over": {{1, "ends", "3 [3] [1]"}, {2, "joins", "3 [3 2] []"}},
		"the first of the two that returns leads, and never the third": {{3, "ends", "1 [1] [3]"},
			{1, "ends", "-1 [1] [3]"}, {3, "returns", "3 [3] [1]"}},
		"a new disk":             {{3, "gets a new disk", "1 [1] []"}, {1, "ends", "-1 [1] []"}},
		"a corrupt replica":      {{2, "is damaged", "1 [1] [3]"}, {3, "is damaged", "1 [1] []"}},
		"an unregistered broker": {{3, "is unregistered", "1 [1] []"}},
		"the last one in sync loses its disk": {{3, "ends", "1 [1] [3]"}, {1, "ends", "-1 [1] [3]"},
			{1, "gets a new disk", "-1 [3] []"}, {3, "returns", "3 [3] []"}},
		"min.insync.replicas is lowered": {{1, "is enough in sync", "1 [1] []"}},
	} {
		c := withEligible(t, 1, 2, 3)
		for _, s := range append(twoLag, steps...) {
			c.do(s.verb, s.broker)
			p := c.partition()
			if got := fmt.Sprint(p.Leader, p.ISR, p.ELR); got != s.want {
				t.Fatalf("%s: %d %s: %s, want %s", name, s.broker, s.verb, got, s.want)
			}
		}
	}
}

func TestNonDurableBrokerIsNeverEligible(t *testing.T) {
	c := withEligible(t, 1, 2)
	c.do("lags", 2)
	c.do("lags", 3)
	if c.do("ends", 1); c.partition().Leader != kafka.NoBroker {
		t.Errorf("%d leads", c.partition().Leader)
	}
}
