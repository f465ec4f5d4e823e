package group_test

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/budget"
	"odradek/core/coordinator"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/shadowlog"
	"odradek/core/kafka"
)

// fleet runs a coordinator with a budget and many topics, and counts its work. Unlike world, it
// retains no log.
type fleet struct {
	*group.Coordinator
	budget  budget.Budget
	account budget.Account
	moment  coordinator.Moment
	ticket  coordinator.Ticket
	names   []string
	// work counts topic lookups and the units reported to Pace.
	work          int
	batchBytesMax int
}

const fleetPartitions = 16

func newFleet(topics int) *fleet {
	f := &fleet{moment: coordinator.Moment{Wall: 1_700_000_000_000}, batchBytesMax: 1 << 30}
	for i := range topics {
		f.names = append(f.names, fmt.Sprintf("topic-%05d", i))
	}
	f.reload()
	return f
}

// reload replaces the coordinator with one that has replayed its records.
func (f *fleet) reload() {
	old := f.Coordinator
	f.Coordinator = group.New(group.Options{Settings: group.DefaultSettings, Random: new(counter),
		Topics:        func() group.Topics { return f },
		Pace:          func(units int) { f.work += units },
		BatchBytesMax: func() int { return f.batchBytesMax },
		Fits: func(records ...record.Record) bool {
			return (&world{batchBytesMax: f.batchBytesMax}).fits(records...)
		},
		Trace: nopTrace{}})
	f.account.Close()
	f.account = f.budget.Open(budget.Groups)
	f.UseBudget(&f.account)
	if old != nil {
		for r := range old.Stored() {
			parsed, _ := record.Parse(r.AppendKey(nil), r.AppendValue(nil))
			f.Apply(parsed)
		}
	}
	f.apply(f.Loaded(f.moment))
}

func (f *fleet) apply(d coordinator.Decision) coordinator.Decision {
	for _, r := range d.Records {
		if d.Producer != nil {
			f.ApplyOpen(d.Producer.ID, r)
		} else {
			f.Apply(r)
		}
	}
	return d
}

// call handles a copy of a request. It returns nil if the response is deferred.
func (f *fleet) call(q kmsg.Request) kmsg.Response {
	read := kmsg.RequestForKey(q.Key())
	read.SetVersion(q.GetVersion())
	if err := read.ReadFrom(q.AppendTo(nil)); err != nil {
		panic(err)
	}
	f.ticket++
	d := coordinator.Decision{Continues: true}
	for d.Continues {
		d, _ = f.Handle(f.moment, []coordinator.Request{{Ticket: f.ticket, Body: read}})
		f.apply(d)
	}
	if len(d.Responses) == 0 {
		return nil
	}
	return d.Responses[0].Response
}

func (f *fleet) pass(d time.Duration) {
	f.moment.Now = f.moment.Now.Plus(d)
	f.moment.Wall += kafka.Timestamp(d.Milliseconds())
	for ; f.NextDeadline() <= f.moment.Now; f.moment.Now++ {
		f.apply(f.Expire(f.moment))
	}
}

// commit commits all partitions of a topic.
func (f *fleet) commit(id string, topic int, metadata string) kafka.ErrorCode {
	t := kmsg.OffsetCommitRequestTopic{Topic: f.names[topic]}
	for p := range int32(fleetPartitions) {
		t.Partitions = append(t.Partitions,
			kmsg.OffsetCommitRequestTopicPartition{Partition: p, Metadata: &metadata})
	}
	response := f.call(&kmsg.OffsetCommitRequest{Version: 8, Group: id, Generation: -1,
		Topics: []kmsg.OffsetCommitRequestTopic{t}})
	return kafka.ErrorCode(response.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
}

var groupTypes = []group.Type{group.Classic, group.Consumer, group.Share, group.Streams}

// join returns the request with which a member joins and subscribes to all topics.
func (f *fleet) join(kind group.Type, id string, member int) kmsg.Request {
	memberID := fmt.Sprintf("member-%015d", member)
	switch kind {
	case group.Consumer:
		return &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: id, MemberID: memberID,
			SubscribedTopicNames: f.names, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{}}
	case group.Share:
		return &kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: id, MemberID: memberID,
			SubscribedTopicNames: f.names}
	case group.Streams:
		none := []kmsg.TaskIDs{}
		return &kmsg.StreamsGroupHeartbeatRequest{Group: id, MemberID: memberID, ProcessID: &memberID,
			ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
			Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{
				Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
					{SubtopologyID: "0", SourceTopics: f.names}}}}
	}
	subscription := kmsg.ConsumerMemberMetadata{Topics: f.names}
	return &kmsg.JoinGroupRequest{Version: 3, Group: id, ProtocolType: "consumer",
		SessionTimeoutMillis: 45_000, RebalanceTimeoutMillis: 3000,
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}}}
}

func (f *fleet) IsDeleting(string) bool { return false }

func (f *fleet) TopicID(name string) (id kafka.TopicID, ok bool) {
	f.work++
	i, err := strconv.Atoi(strings.TrimPrefix(name, "topic-"))
	if err != nil || i >= len(f.names) {
		return id, false
	}
	binary.BigEndian.PutUint32(id[:], uint32(i+1))
	return id, true
}

func (f *fleet) TopicName(id kafka.TopicID) (string, bool) {
	f.work++
	return f.names[binary.BigEndian.Uint32(id[:])-1], true
}

func (f *fleet) Names(first string) iter.Seq[string] {
	i, _ := slices.BinarySearch(f.names, first)
	return slices.Values(f.names[i:])
}

func (f *fleet) PartitionCount(kafka.TopicID) int32            { return fleetPartitions }
func (f *fleet) Racks(kafka.TopicID, kafka.Partition) []string { return nil }
func (f *fleet) Version() int64                                { return 1 }
func (f *fleet) Created() int64                                { return 1 }

// BenchmarkVerifyReload reloads and compares one group of three members and one topic.
func BenchmarkVerifyReload(b *testing.B) {
	for _, kind := range groupTypes {
		b.Run(string(kind), func(b *testing.B) {
			f := newFleet(1)
			for member := range 3 {
				f.call(f.join(kind, "g", member))
			}
			f.pass(3 * time.Second)
			if kind == group.Classic {
				r := f.call(&kmsg.DescribeGroupsRequest{Groups: []string{"g"}})
				leader := r.(*kmsg.DescribeGroupsResponse).Groups[0].Members[0].MemberID
				f.call(&kmsg.SyncGroupRequest{Group: "g", Generation: 1, MemberID: leader})
			}
			var log shadowlog.Log
			log.Write(coordinator.Decision{Records: slices.Collect(f.Stored())})
			for b.Loop() {
				f.VerifyReload(f.moment, log.Replay)
			}
		})
	}
}
