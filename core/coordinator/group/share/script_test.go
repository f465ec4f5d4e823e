package share_test

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/share"
	"odradek/core/kafka"
	"odradek/dev/testkit/script"
)

// TestScripts runs the scripts in testdata. The output shows each written record as the type number
// in its key, with a minus sign for a tombstone, as in "records [10 -11]".
//
//	topic NAME PARTITIONS     create or grow a topic; 0 deletes it
//	join MEMBER TOPIC...      heartbeat with epoch 0
//	beat MEMBER [TOPIC...]    heartbeat with the last epoch received
//	epoch MEMBER EPOCH        heartbeat with the given epoch; -1 leaves
//	work [lost]               initialize or delete pending share state; "lost" drops the result
//	reset TOPIC OFFSET        reset partition 0
//	delete TOPIC              mark the topic's state for deletion
//	commit TOPIC              OffsetCommit
//	advance MS, max-size N, delete-group, list, clean-up, failover
func TestScripts(t *testing.T) {
	format := script.Format{Indent: "  "}
	script.Run(t, "testdata/*.txt", format, func(t *testing.T, commands script.Commands) {
		w := newWorld(t)
		for c := range commands {
			w.execute(c)
			c.Printf("%s", &w.out)
			w.out.Reset()
		}
	})
}

func (w *world) run(line string) { w.execute(script.Parse(w.t, line)) }

func (w *world) execute(c *script.Command) {
	switch c.Name {
	case "topic":
		w.topics.set(c.Arg(0), int32(c.Int(1)))
	case "join":
		w.heartbeat(c.Arg(0), 0, append([]string{}, c.Rest()...))
	case "beat":
		w.heartbeat(c.Arg(0), w.epochs[c.Arg(0)], c.Rest())
	case "epoch":
		w.heartbeat(c.Arg(0), int32(c.Int(1)), nil)
	case "work":
		w.work(c.Has("lost"))
	case "reset":
		w.reset(c.Arg(0), kafka.Offset(c.Int(1)))
	case "delete":
		topic := c.Arg(0)
		w.update(func(g *share.Group, c *share.Call) *share.Rejection {
			_, rejected := g.BeginDelete(c,
				func(id kafka.TopicID) bool { return w.topics.name(id) == topic })
			return rejected
		})
	case "commit":
		r := w.send(&kmsg.OffsetCommitRequest{RetentionTimeMillis: -1,
			Version: 8, Group: "g", Generation: -1,
			Topics: []kmsg.OffsetCommitRequestTopic{{Topic: c.Arg(0),
				Partitions: []kmsg.OffsetCommitRequestTopicPartition{{}}}}})
		w.print(kafka.ErrorCode(r.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode))
	case "delete-group":
		r := w.send(&kmsg.DeleteGroupsRequest{Groups: []string{"g"}})
		w.print(kafka.ErrorCode(r.(*kmsg.DeleteGroupsResponse).Groups[0].ErrorCode))
	case "list":
		for _, g := range w.send(&kmsg.ListGroupsRequest{}).(*kmsg.ListGroupsResponse).Groups {
			w.print(g.Group, g.GroupType, g.GroupState)
		}
	case "advance":
		w.advance(c.Int(0))
	case "max-size":
		w.settings.MaxSize = c.Int(0)
	case "clean-up":
		w.write(w.CleanUp(w.moment))
	case "failover":
		w.Coordinator = w.load(w.log.Compacted(w.log.Len(), false))
	default:
		c.Fatalf("unknown command")
	}
	w.advance(0)
}

func (w *world) heartbeat(member string, epoch int32, names []string) {
	r := w.send(&kmsg.ShareGroupHeartbeatRequest{GroupID: "g", MemberID: member, MemberEpoch: epoch,
		SubscribedTopicNames: names}).(*kmsg.ShareGroupHeartbeatResponse)
	if r.ErrorCode != 0 {
		w.print(kafka.ErrorCode(r.ErrorCode), *r.ErrorMessage)
		return
	}
	if !w.failWrites {
		w.epochs[member] = r.MemberEpoch
	}
	text := fmt.Sprintf("epoch %d, interval %d", r.MemberEpoch, r.HeartbeatIntervalMillis)
	if r.Assignment != nil {
		text += ", assignment:"
		for _, t := range r.Assignment.TopicPartitions {
			text += fmt.Sprint(" ", w.topics.name(t.TopicID), t.Partitions)
		}
	}
	w.print(text)
}

func (w *world) work(lost bool) {
	var work share.Work
	if !w.update(func(g *share.Group, c *share.Call) *share.Rejection {
		work = g.BeginWork(c)
		return nil
	}) {
		return
	}
	for _, p := range work.Delete {
		w.print("delete", w.topics.name(p.Topic), p.Partition)
		delete(w.state, p)
	}
	var initialized []kafka.TopicPartition
	for _, start := range work.Initialize {
		p := start.Partition
		w.print("initialize", w.topics.name(p.Topic), p.Partition, "at", start.Offset)
		w.state[p], initialized = start.Offset, append(initialized, p)
	}
	if !lost {
		w.report((*share.Group).StateDeleted, work.Delete)
		w.report((*share.Group).StateInitialized, initialized)
	}
}

func (w *world) reset(topic string, offset kafka.Offset) {
	id, exists := w.topics.TopicID(topic)
	partitions := []kafka.TopicPartition{{Topic: id}}
	var epoch kafka.MemberEpoch
	if exists && w.update(func(g *share.Group, c *share.Call) (rejected *share.Rejection) {
		epoch, rejected = g.BeginReset(c, partitions, 0)
		return rejected
	}) {
		w.print("state epoch", epoch)
		w.state[partitions[0]] = offset
		w.report((*share.Group).StateInitialized, partitions)
	}
}

func (w *world) report(result func(*share.Group, *share.Call, []kafka.TopicPartition),
	partitions []kafka.TopicPartition) {
	w.update(func(g *share.Group, c *share.Call) *share.Rejection {
		result(g, c, partitions)
		return nil
	})
}
