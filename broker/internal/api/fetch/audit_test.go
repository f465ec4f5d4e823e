package fetch

import (
	"testing"

	"pgregory.net/rapid"

	"odradek/broker/fetchsession"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/replica"
	"odradek/replica/partitions"
	"odradek/replica/replication"
	"odradek/replica/shardtest"
)

// A replica in any role responds to any reader as the rules in audit.go require, and treats the
// reader as idle only if they allow it.
//
//soak:random
func TestReadsFollowTheRules(t *testing.T) {
	h, l := logOfTwoEpochs(t)
	rapid.Check(t, func(t *rapid.T) {
		draw := func(label string, low, high int) int { return rapid.IntRange(low, high).Draw(t, label) }
		r := replica.New("orders", l, kafka.TopicPartition{}, 1)
		defer r.Retire()
		r.ResetHighWatermark()
		all := []kafka.BrokerID{1, 2, 3}
		leader := rapid.SampledFrom([]kafka.BrokerID{1, 2, kafka.NoBroker}).Draw(t, "leader")
		r.Assign(0, replica.Assignment{Leader: leader, Epoch: 1, Replicas: all, ISR: all[:2]})
		r.Followed(kafka.Offset(draw("high watermark", 0, 4)))
		p := h.of(&partitions.Hosted{Replica: r})
		for range 20 {
			wanted := fetchsession.Wanted{Offset: kafka.Offset(draw("offset", 0, 5)), BytesMax: 1000,
				CurrentLeaderEpoch: kafka.LeaderEpoch(draw("current epoch", -1, 2)),
				LastFetchedEpoch:   kafka.LeaderEpoch(draw("last epoch", -1, 2))}
			limits := rapid.SampledFrom([]fetchLimits{{follower: kafka.NoBroker}, {follower: 2},
				{follower: 3}, {follower: kafka.NoBroker, anyReplica: true}}).Draw(t, "reader")
			limits.bytesLeft = 1000
			e := newEntry(wanted)
			p.read(&e, limits, true)
			e.auditRead(p.Hosted, &limits)

			sub := &subscription{subscriber: &subscriber{limits: limits}, wanted: wanted,
				highWatermark: kafka.Offset(draw("received high watermark", 0, 4))}
			if reason := sub.missedChange(p.Hosted); reason != "" && p.isIdleFor(sub) {
				t.Fatalf("the reader is idle, but %s", reason)
			}
		}
	})
}

// logOfTwoEpochs returns a log with two records in each of the leader epochs 0 and 1.
func logOfTwoEpochs(t *testing.T) (h *Handler, l *log.Log) {
	node := shardtest.New(t)
	home := node.OpenStore().Metadata.Logs
	node.Run(func(on *task.Task) (err error) {
		id := kafka.TopicPartition{Topic: kafka.TopicID{1}}
		l, err = log.Create(on, home, "orders", id, log.DefaultConfig())
		for i := 0; i < 4 && err == nil; i++ {
			b := batch.NewBuilder()
			b.Append(node.Clock.Wall(), nil, nil)
			_, _, err = l.Append(b.Build(), kafka.LeaderEpoch(i/2))
		}
		return err
	})
	manager := replication.New(node.Context, replication.Dependencies{})
	return &Handler{Context: node.Context, replication: manager, scrubber: noScrubber{}}, l
}

type noScrubber struct{}

func (noScrubber) VerifiesReads() bool { return false }
