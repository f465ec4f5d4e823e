package lag

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/kafka"
	"odradek/core/protocol/unread"
	"odradek/netio/wait"
)

type partitionKey struct {
	topic     string
	partition int32
}

// Measurement holds the lag of some groups at one time.
type Measurement struct {
	Groups []*Group

	client  *kgo.Client
	timeout time.Duration // of one step
	topics  map[string]kmsg.MetadataResponseTopic
	leaders map[partitionKey]int32
}

// Measure computes the lag in records of groups from Describe, in every partition of their topics.
func Measure(ctx context.Context, client *kgo.Client, groups ...*admin.Group) *Measurement {
	return measure(ctx, client, stepTimeout, groups)
}

// Await is Measure for a caller that does not poll. It gives slow brokers a part of the time that
// ctx has left, and retries briefly while a leader changes.
func Await(ctx context.Context, client *kgo.Client, groups ...*admin.Group) *Measurement {
	const retriesMax, backoff = 5, 200 * time.Millisecond
	isChanging := func(g *Group) bool { return g.Err == nil && kerr.IsRetriable(g.Total().Err) }
	for retries := 0; ; retries++ {
		deadline, _ := ctx.Deadline()
		m := measure(ctx, client, max(stepTimeout, time.Until(deadline)/3), groups)
		if retries == retriesMax || !slices.ContainsFunc(m.Groups, isChanging) ||
			!wait.Sleep(ctx, backoff) {
			return m
		}
	}
}

func measure(
	ctx context.Context, client *kgo.Client, timeout time.Duration, groups []*admin.Group,
) *Measurement {
	m := &Measurement{client: client, timeout: timeout,
		topics: map[string]kmsg.MetadataResponseTopic{}, leaders: map[partitionKey]int32{}}
	err := m.loadMetadata(ctx, groups)
	var online []*Partition
	for _, described := range groups {
		g := &Group{Group: described}
		for _, position := range m.positions(described) {
			p := &Partition{GroupPartition: position, Start: -1, End: -1, share: g.Type == "Share"}
			g.Partitions = append(g.Partitions, p)
			switch cause := cmp.Or(err, m.availability(p), p.Err); {
			case cause == nil:
				online = append(online, p)
			case errors.Is(cause, kerr.UnknownTopicOrPartition):
				p.TopicDeleted, p.Lag, p.Err = true, -1, nil
			default:
				p.Lag, p.Err = -1, p.wrap(cause)
			}
		}
		m.Groups = append(m.Groups, g)
	}
	m.eachLeader(ctx, online, m.addBounds)
	return m
}

func (m *Measurement) loadMetadata(ctx context.Context, groups []*admin.Group) error {
	ctx, cancel := context.WithTimeout(ctx, m.timeout)
	defer cancel()
	request, seen := kmsg.NewPtrMetadataRequest(), map[string]bool{}
	request.AllowAutoTopicCreation, request.IncludeTopicAuthorizedOperations = false, true
	for _, g := range groups {
		for _, topic := range Topics(g) {
			if !seen[topic] {
				seen[topic] = true
				request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: new(topic)})
			}
		}
	}
	if len(seen) == 0 {
		return nil // the request would list every topic
	}
	response, err := request.RequestWith(ctx, m.client)
	if err != nil && ctx.Err() == nil { // retry once: the broker may have just failed
		response, err = request.RequestWith(ctx, m.client)
	}
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		name := *cmp.Or(t.Topic, new(""))
		m.topics[name] = t
		for _, p := range t.Partitions {
			m.leaders[partitionKey{name, p.Partition}] = p.Leader
		}
	}
	return nil
}

// positions returns every partition of a group's topics. A share group has no state for those that
// were added to a topic while it had no members, so all their records count as backlog.
func (m *Measurement) positions(g *admin.Group) []admin.GroupPartition {
	if admin.IsConnect(g.Protocol) {
		return g.Partitions
	}
	all, known := slices.Clone(g.Partitions), kadm.TopicsSet{}
	for _, p := range all {
		known.Add(p.Topic, p.Partition)
	}
	for _, topic := range Topics(g) {
		missing := admin.GroupPartition{Topic: topic, Committed: -1, LeaderEpoch: -1, Lag: -1}
		if g.Type == "Share" && known[topic] != nil {
			missing.Committed = 0
		}
		for _, p := range m.topics[topic].Partitions {
			if !known.Lookup(topic, p.Partition) {
				missing.Partition = p.Partition
				all = append(all, missing)
			}
		}
	}
	slices.SortFunc(all, func(a, b admin.GroupPartition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return all
}

// availability returns why a partition's leader cannot be queried, or nil.
func (m *Measurement) availability(p *Partition) error {
	leader, found := m.leaders[p.key()]
	if !found {
		return cmp.Or[error](kerr.ErrorForCode(m.topics[p.Topic].ErrorCode),
			kerr.UnknownTopicOrPartition)
	}
	if leader < 0 {
		return kerr.LeaderNotAvailable
	}
	return nil
}

// eachLeader calls step concurrently with the partitions of each leader, and waits.
func (m *Measurement) eachLeader(ctx context.Context, partitions []*Partition,
	step func(ctx context.Context, leader int32, partitions []*Partition)) {
	ctx, cancel := context.WithTimeout(ctx, m.timeout)
	defer cancel()
	byLeader := map[int32][]*Partition{}
	for _, p := range partitions {
		leader := m.leaders[p.key()]
		byLeader[leader] = append(byLeader[leader], p)
	}
	var all sync.WaitGroup
	for leader, led := range byLeader {
		all.Go(func() { step(ctx, leader, led) })
	}
	all.Wait()
}

func (m *Measurement) addBounds(ctx context.Context, leader int32, partitions []*Partition) {
	set := kadm.TopicsSet{}
	for _, p := range partitions {
		set.Add(p.Topic, p.Partition)
	}
	broker := m.client.Broker(int(leader))
	starts, startsErr := listOffsets(ctx, broker, set, kafka.EarliestTimestamp)
	ends, endsErr := listOffsets(ctx, broker, set, kafka.LatestTimestamp)
	var unreported []*Partition
	for _, p := range partitions {
		start, hasStart := starts[p.key()]
		end, hasEnd := ends[p.key()]
		if !hasStart || !hasEnd {
			p.Err = p.wrap(cmp.Or(startsErr, endsErr, admin.ErrMissingResult))
		} else if err := kerr.ErrorForCode(cmp.Or(start.ErrorCode, end.ErrorCode)); err != nil {
			p.Err = p.wrap(err)
		} else {
			p.Start, p.End = start.Offset, end.Offset
			var reported bool
			if p.Markers, reported = unread.ReadMarkers(end); !reported && m.mayRead(p.Topic) {
				unreported = append(unreported, p)
			}
		}
	}
	m.findMarkers(ctx, broker, unreported)
	for _, p := range partitions {
		p.setLag()
	}
}

// mayRead reports whether the user may fetch from a topic. Checking that first keeps a polling page
// from filling the broker's authorizer log with denials.
func (m *Measurement) mayRead(topic string) bool {
	allowed := m.topics[topic].AuthorizedOperations
	return allowed <= 0 || allowed&(1<<kmsg.ACLOperationRead) != 0
}

// listOffsets sends ListOffsets directly to one leader. It avoids kadm, which would keep retrying a
// failed leader until the deadline.
func listOffsets(
	ctx context.Context, leader kmsg.Requestor, set kadm.TopicsSet, timestamp kafka.Timestamp,
) (map[partitionKey]*kmsg.ListOffsetsResponseTopicPartition, error) {
	request := admin.ListOffsetsRequest(admin.AssignmentOf(set), int64(timestamp))
	unread.RequestMarkers(request)
	response, err := request.RequestWith(ctx, leader)
	if err != nil {
		return nil, err
	}
	offsets := map[partitionKey]*kmsg.ListOffsetsResponseTopicPartition{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			offsets[partitionKey{t.Topic, p.Partition}] = &p
		}
	}
	return offsets, nil
}

func (p *Partition) key() partitionKey { return partitionKey{p.Topic, p.Partition} }

func (p *Partition) wrap(err error) error {
	return &admin.Error{Op: fmt.Sprintf("%s partition %d", p.Topic, p.Partition), Err: err}
}
