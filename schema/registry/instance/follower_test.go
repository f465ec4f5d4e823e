package instance

import (
	"errors"
	"strings"
	"testing"
	"time"

	"odradek/client/gateway"
)

// slowCluster has a schemas topic with a backlog, and an IDs topic that grows with every poll.
type slowCluster struct {
	gateway.Gateway
	gateway.Reader
	elapsed        time.Duration
	ends, read     Offsets
	schemasPerPoll int64
}

func (c *slowCluster) Now() time.Time { return time.Unix(1e9, 0).Add(c.elapsed) }

func (c *slowCluster) DescribeTopics(names []string) ([]gateway.Topic, error) {
	return []gateway.Topic{{Name: names[0], Partitions: 1}, {Name: names[1], Partitions: 1}}, nil
}

func (c *slowCluster) ListOffsets(b gateway.Boundary, _ []gateway.TopicPartition) ([]int64, error) {
	if b == gateway.LogStartOffset {
		return make([]int64, topicCount), nil
	}
	return c.ends[:], nil
}

func (c *slowCluster) NewReader(gateway.ReaderConfig) (gateway.Reader, error) { return c, nil }
func (c *slowCluster) Assign(gateway.TopicPartition, int64)                   {}
func (c *slowCluster) Close()                                                 {}

func (c *slowCluster) Poll(timeout time.Duration) (batches []gateway.Batch, _ error) {
	c.elapsed += timeout
	if c.elapsed > 100*DefaultTimeout {
		return nil, errors.New("the call does not end")
	}
	c.ends[idsTopic]++
	c.read[idsTopic]++
	c.read[schemasTopic] += c.schemasPerPoll
	for i, p := range (Config{Topic: DefaultTopic}).partitions() {
		batches = append(batches, gateway.Batch{TopicPartition: p, Next: c.read[i]})
	}
	return batches, nil
}

func TestCatchUpTimesOutWhileTheOtherTopicGrows(t *testing.T) {
	cluster := &slowCluster{ends: Offsets{schemasTopic: 1}}
	_, err := NewFollower(cluster, Config{}).CatchUp(Offsets{})
	if err == nil || !strings.Contains(err.Error(), "timed out") {
		t.Errorf("got %v, want a timeout", err)
	}
}

func TestCatchUpOutlastsItsTimeoutWhileItLoads(t *testing.T) {
	backlog := int64(3 * DefaultTimeout / Config{}.withDefaults().pollWait())
	cluster := &slowCluster{ends: Offsets{schemasTopic: backlog}, schemasPerPoll: 1}
	if _, err := NewFollower(cluster, Config{}).CatchUp(Offsets{}); err != nil {
		t.Error(err)
	}
}
