package franz

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
	"odradek/client/rawfetch"
)

const (
	// fetchWait is how long a broker may hold a fetch that finds no data. A newly assigned partition
	// may have to wait this long for its first fetch.
	fetchWait = 250 * time.Millisecond
	// partialFetchWait is the maximum wait of a fetch that omits one of the leader's partitions. It is
	// short, because that partition has to wait for the next fetch.
	partialFetchWait = 10 * time.Millisecond
	// leaderAgeMax is how often leaders are looked up even without an error. It bounds how long a
	// reader keeps fetching from a former leader that is cut off from the cluster.
	leaderAgeMax = 10 * time.Second
	// connectionIdleMax is less than the idle time after which kgo silently replaces a connection.
	connectionIdleMax = 15 * time.Second
)

// lookUpLeaders requests metadata if a leader is unknown or the last response is old.
func (r *reader) lookUpLeaders() {
	age := time.Since(r.lastLookup)
	due := func(c *cursor) bool { return c.leader == noLeader || age > leaderAgeMax }
	if r.lookingUp || age < calls.MetadataInterval || !slices.ContainsFunc(r.ordered, due) {
		return
	}
	var names []string
	cursors := map[string][]*cursor{}
	for _, c := range r.ordered {
		if cursors[c.Topic] == nil {
			names = append(names, c.Topic)
		}
		cursors[c.Topic] = append(cursors[c.Topic], c)
	}
	r.lookingUp, r.lastLookup = true, time.Now()
	r.send(r.client, calls.MetadataRequest(names), func(response kmsg.Response) {
		if r.lookingUp = false; response == nil {
			return
		}
		metadata, suspect := response.(*kmsg.MetadataResponse), false
		for _, topic := range metadata.Topics {
			for _, c := range cursors[calls.Text(topic.Topic)] {
				c.applyMetadata(&topic, r.gateway.DeletedAfter)
				suspect = suspect || c.deniedBy(&topic)
			}
		}
		if suspect && r.confirming == 0 {
			r.confirmDeleted(metadata.Brokers, names, cursors)
		}
	})
}

// confirmDeleted fails the cursors whose pinned topic ID no broker knows. One broker's metadata may
// be stale, but the broker that reported the ID forgets it only when the topic is deleted. While a
// broker is unreachable, applyMetadata's timeout applies instead.
func (r *reader) confirmDeleted(
	brokers []kmsg.MetadataResponseBroker, names []string, cursors map[string][]*cursor,
) {
	denials := map[*cursor]int{}
	r.confirming += len(brokers)
	for _, b := range brokers {
		broker := r.client.Broker(int(b.NodeID))
		r.send(broker, calls.MetadataRequest(names), func(response kmsg.Response) {
			if r.confirming--; response == nil {
				return
			}
			for _, topic := range response.(*kmsg.MetadataResponse).Topics {
				for _, c := range cursors[calls.Text(topic.Topic)] {
					if !c.deniedBy(&topic) {
						c.applyMetadata(&topic, r.gateway.DeletedAfter)
					} else if denials[c]++; denials[c] == len(brokers) {
						c.fail(gateway.ErrUnknownTopic)
					}
				}
			}
		})
	}
}

// deniedBy reports whether a broker knows the cursor's topic by another ID than the pinned one, or
// not at all.
func (c *cursor) deniedBy(topic *kmsg.MetadataResponseTopic) bool {
	return c.pinned && (topic.ErrorCode == kerr.UnknownTopicOrPartition.Code ||
		topic.ErrorCode == 0 && topic.TopicID != c.topicID)
}

func (c *cursor) applyMetadata(topic *kmsg.MetadataResponseTopic, deletedAfter time.Duration) {
	err := gateway.CodeError(topic.ErrorCode)
	if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) {
		c.fail(err)
		return
	}
	i := slices.IndexFunc(topic.Partitions,
		func(p kmsg.MetadataResponseTopicPartition) bool { return p.Partition == c.Partition })
	recreated := topic.TopicID != c.topicID && (c.pinned || c.lastStableOffset >= 0 || c.fetching)
	switch {
	case i >= 0 && !recreated:
		c.topicID, c.missingSince = topic.TopicID, time.Time{}
		c.leader, c.leaderEpoch = topic.Partitions[i].Leader, topic.Partitions[i].LeaderEpoch
	case c.missingSince.IsZero():
		c.leader, c.missingSince = noLeader, time.Now()
	case time.Since(c.missingSince) >= deletedAfter:
		c.fail(gateway.ErrUnknownTopic)
	}
}

// fail stops fetching the partition. After a retriable error, fetching resumes once the leader has
// been looked up again.
func (c *cursor) fail(err error) {
	if c.leader = noLeader; !gateway.Retriable(err) {
		c.err = err
	}
}

func (c *cursor) fetchable() bool {
	return c.leader != noLeader && !c.fetching && !c.buffered() && c.err == nil
}

// startFetches keeps one fetch in flight per leader, for its partitions without buffered data.
func (r *reader) startFetches() {
	for _, c := range r.ordered {
		if c.fetchable() && !r.fetching[c.leader] {
			r.fetchFrom(c.leader)
		}
	}
}

func (r *reader) fetchFrom(leader int32) {
	var cursors []*cursor
	wait := fetchWait
	for _, c := range r.ordered {
		switch {
		case c.leader != leader:
		case !c.fetchable():
			wait = min(wait, partialFetchWait)
		default:
			cursors, c.fetching = append(cursors, c), true
			if c.lastStableOffset < 0 {
				wait = 0 // the caller may be waiting for Lag
			}
		}
	}
	// A broker fills its response in request order, so put the most recently served partitions last.
	slices.SortStableFunc(cursors,
		func(a, b *cursor) int { return cmp.Compare(a.servedAt, b.servedAt) })
	r.fetching[leader] = true
	requestedAt := time.Now()
	if r.config.Contiguous {
		r.noteInterruptions(leader, cursors, requestedAt)
	}
	r.send(r.client.Broker(int(leader)), r.fetchRequest(cursors, wait), func(response kmsg.Response) {
		delete(r.fetching, leader)
		fetched, _ := response.(*kmsg.FetchResponse)
		if fetched == nil {
			delete(r.links, leader)
		}
		r.applyFetch(cursors, cmp.Or(fetched, &kmsg.FetchResponse{}), requestedAt)
	})
}

// noteInterruptions marks those cursors of a new fetch that may find another log than before.
func (r *reader) noteInterruptions(leader int32, cursors []*cursor, now time.Time) {
	if l := r.links[leader]; l == nil || now.Sub(l.usedAt) > connectionIdleMax {
		r.links[leader] = &link{}
	}
	l := r.links[leader]
	l.usedAt = now
	for _, c := range cursors {
		if c.lastStableOffset < 0 {
			c.firstLink, c.firstEpoch = l, c.leaderEpoch
		}
		c.interrupted = c.firstLink != l || c.firstEpoch != c.leaderEpoch
	}
}

func (r *reader) fetchRequest(cursors []*cursor, wait time.Duration) *kmsg.FetchRequest {
	partitions := make([]rawfetch.Partition, len(cursors))
	for i, c := range cursors {
		partitions[i] = rawfetch.Partition{Topic: c.Topic, TopicID: c.topicID, Index: c.Partition,
			Offset: c.position, BytesMax: r.config.PartitionBytesMax, LeaderEpoch: &c.leaderEpoch}
	}
	options := rawfetch.Options{
		Committed: true, Wait: wait, BytesMin: 1, BytesMax: r.config.FetchBytesMax}
	return options.Request(partitions...)
}

func (r *reader) applyFetch(
	cursors []*cursor, response *kmsg.FetchResponse, requestedAt time.Time,
) {
	type key struct { // a response has topic names or topic IDs, depending on its version
		topic     string
		topicID   [16]byte
		partition int32
	}
	results := make(map[key]*kmsg.FetchResponseTopicPartition, len(cursors))
	for _, t := range response.Topics {
		for i := range t.Partitions {
			results[key{t.Topic, t.TopicID, t.Partitions[i].Partition}] = &t.Partitions[i]
		}
	}
	r.fetches++
	for _, c := range cursors {
		c.fetching = false
		result := cmp.Or(results[key{topicID: c.topicID, partition: c.Partition}],
			results[key{topic: c.Topic, partition: c.Partition}])
		switch {
		case result == nil:
			c.leader = noLeader
		case result.ErrorCode != 0:
			err := fmt.Errorf("fetch at offset %d: %w", c.position, gateway.CodeError(result.ErrorCode))
			if c.fail(err); c.err == nil && !routine(result.ErrorCode) {
				r.requestFailed(calls.PartitionError(c.TopicPartition, err))
			}
		case c.interrupted:
			c.fail(gateway.ErrInterrupted)
		default:
			c.lastStableOffset = max(c.lastStableOffset, result.LastStableOffset, 0)
			if rawfetch.HasBatch(result.RecordBatches) {
				c.fetched, c.aborted = result.RecordBatches, rawfetch.NewAborted(result)
				c.servedAt, c.requestedAt = r.fetches, requestedAt
			}
		}
	}
}

// routine reports whether a fetch error only means that metadata is still propagating.
func routine(code int16) bool {
	switch kerr.TypedErrorForCode(code) {
	case kerr.NotLeaderForPartition, kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch,
		kerr.OffsetNotAvailable, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID,
		kerr.InconsistentTopicID:
		return true
	}
	return false
}
