package lag

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/internal/admin"
)

type partitionKey struct {
	topic     string
	partition int32
}

// Measurement holds the lag of some groups at one time.
type Measurement struct {
	Groups []*Group

	client  *kgo.Client
	topics  map[string]kmsg.MetadataResponseTopic
	leaders map[partitionKey]int32
}

// Measure computes the lag in records of groups from Describe. It reads no records.
func Measure(ctx context.Context, client *kgo.Client, groups ...*admin.Group) *Measurement {
	m := &Measurement{client: client, topics: map[string]kmsg.MetadataResponseTopic{},
		leaders: map[partitionKey]int32{}}
	err := m.loadMetadata(ctx, groups)
	var online []*Partition
	for _, described := range groups {
		g := &Group{Group: described}
		for _, position := range m.positions(described) {
			p := &Partition{GroupPartition: position, Start: -1, share: g.Type == "Share"}
			p.End, g.Partitions = -1, append(g.Partitions, p)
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
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	request, seen := kmsg.NewPtrMetadataRequest(), map[string]bool{}
	request.AllowAutoTopicCreation, request.IncludeTopicAuthorizedOperations = false, true
	for _, g := range groups {
		for _, p := range g.Partitions {
			if !seen[p.Topic] {
				seen[p.Topic] = true
				request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: new(p.Topic)})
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

// positions returns the partitions of a group. For a share group it also includes partitions that
// were added to a topic while the group had no members. The group has no state for them, so all
// their records count as backlog.
func (m *Measurement) positions(g *admin.Group) []admin.GroupPartition {
	if g.Type != "Share" {
		return g.Partitions
	}
	all, known := slices.Clone(g.Partitions), kadm.TopicsSet{}
	for _, p := range all {
		known.Add(p.Topic, p.Partition)
	}
	for topic := range known {
		for _, p := range m.topics[topic].Partitions {
			if !known.Lookup(topic, p.Partition) {
				all = append(all, admin.GroupPartition{Topic: topic, Partition: p.Partition, Lag: -1})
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
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	byLeader := map[int32][]*Partition{}
	for _, p := range partitions {
		leader := m.leaders[p.key()]
		byLeader[leader] = append(byLeader[leader], p)
	}
	var wait sync.WaitGroup
	for leader, led := range byLeader {
		wait.Go(func() { step(ctx, leader, led) })
	}
	wait.Wait()
}

func (m *Measurement) addBounds(ctx context.Context, leader int32, partitions []*Partition) {
	set := kadm.TopicsSet{}
	for _, p := range partitions {
		set.Add(p.Topic, p.Partition)
	}
	broker := m.client.Broker(int(leader))
	starts, startsErr := listOffsets(ctx, broker, set, kafka.EarliestTimestamp)
	ends, endsErr := listOffsets(ctx, broker, set, kafka.LatestTimestamp)
	for _, p := range partitions {
		start, hasStart := starts[p.key()]
		end, hasEnd := ends[p.key()]
		if !hasStart || !hasEnd {
			p.Err = p.wrap(cmp.Or(startsErr, endsErr, admin.ErrMissingResult))
		} else if err := cmp.Or(start.Err, end.Err); err != nil {
			p.Err = p.wrap(err)
		} else {
			p.Start, p.End = start.Offset, end.Offset
		}
		p.setLag()
	}
}

// listOffsets sends ListOffsets directly to one leader. It avoids kadm, which would keep retrying a
// failed leader until the deadline.
func listOffsets(
	ctx context.Context, leader kmsg.Requestor, set kadm.TopicsSet, timestamp kafka.Timestamp,
) (map[partitionKey]kadm.ListedOffset, error) {
	request := admin.ListOffsetsRequest(admin.AssignmentOf(set), int64(timestamp))
	response, err := request.RequestWith(ctx, leader)
	if err != nil {
		return nil, err
	}
	offsets := map[partitionKey]kadm.ListedOffset{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			offsets[partitionKey{t.Topic, p.Partition}] = kadm.ListedOffset{Offset: p.Offset,
				Err: kerr.ErrorForCode(p.ErrorCode)}
		}
	}
	return offsets, nil
}

func (p *Partition) key() partitionKey { return partitionKey{p.Topic, p.Partition} }

func (p *Partition) wrap(err error) error {
	return &admin.Error{Op: fmt.Sprintf("%s partition %d", p.Topic, p.Partition), Err: err}
}
