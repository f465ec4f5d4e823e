package clients

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/lab/player/clients/ledger"
)

// knownLeader is a partition's leader according to a client.
type knownLeader struct{ Broker, Epoch int32 }

// metadata is a client's view of the cluster.
type metadata struct {
	leaders    map[ledger.Partition]knownLeader
	ids        map[string][16]byte
	refreshing bool
	// expiresAt is when the view becomes too old, and notBefore when the next refresh may start.
	expiresAt, notBefore kafka.Instant
	// fruitless counts the refreshes since a leader last changed.
	fruitless int
}

// Leader returns a partition's cached leader. It starts a refresh if there is none, or if the
// metadata is too old.
func (p *process) Leader(of ledger.Partition) (leader knownLeader, known bool) {
	leader = p.metadata.leaders[of]
	known = leader.Broker > 0
	if !known || p.Now() >= p.metadata.expiresAt {
		p.Refresh()
	}
	return leader, known
}

// WithLeader makes attempts at a partition's leader, and refreshes the metadata between them.
func (p *process) WithLeader(t *task.Task, of ledger.Partition, deadline kafka.Instant,
	attempt func(knownLeader) error) error {
	return p.Retry(t, deadline, func() error {
		leader, known := p.Leader(of)
		if !known {
			p.AwaitRefresh(t, deadline)
			leader, known = p.Leader(of)
		}
		if !known {
			return kafka.ErrLeaderNotAvailable
		}
		err := attempt(leader)
		if retriable(err) {
			p.Refresh()
		}
		return err
	})
}

// Learn caches a leader unless its epoch is outdated (KIP-320).
func (p *process) Learn(of ledger.Partition, leader knownLeader) {
	old := p.metadata.leaders[of]
	if leader.Epoch < old.Epoch || leader == old {
		return
	}
	p.metadata.leaders[of] = leader
	p.metadata.fruitless = 0
}

// TopicID returns a topic's ID, or zero if the metadata has not had it yet.
func (p *process) TopicID(topic string) [16]byte { return p.metadata.ids[topic] }

// AwaitRefresh starts a refresh if none is in progress, and waits for its end.
func (p *process) AwaitRefresh(t *task.Task, deadline kafka.Instant) {
	p.Refresh()
	before := p.metadata.notBefore
	p.Await(t, deadline, func() bool { return p.metadata.notBefore != before })
}

// Refresh fetches the metadata in the background.
func (p *process) Refresh() {
	m := &p.metadata
	if m.refreshing {
		return
	}
	m.refreshing = true
	p.Spawn("refresh metadata", func(t *task.Task) {
		t.SleepUntil(m.notBefore)
		_ = p.Retry(t, kafka.Never, func() error { return p.fetchMetadata(t) }) // ends with success
		m.refreshing = false
		m.fruitless++
		m.expiresAt = t.Now().Plus(p.MetadataAge)
		m.notBefore = t.Now().Plus(p.BackoffAfter(m.fruitless))
	})
}

func (p *process) fetchMetadata(t *task.Task) error {
	request := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{}}
	for _, topic := range slices.Sorted(maps.Keys(p.Topics)) {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	response, err := callBroker[*kmsg.MetadataResponse](t, p, p.Any(), request, kafka.Never)
	if err != nil {
		return err
	}
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			p.metadata.ids[*topic.Topic] = topic.TopicID
			p.Learn(ledger.Partition{Topic: *topic.Topic, Index: partition.Partition},
				knownLeader{Broker: partition.Leader, Epoch: partition.LeaderEpoch})
		}
	}
	return nil
}
