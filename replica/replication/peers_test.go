package replication

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/replica"
)

// One replica keeps its derived state right, whatever its peers and clients send. That includes
// what a simulated cluster rarely or never sends: delayed fetches, batches of any leader epoch, and
// the responses of an Apache Kafka controller.
//
//soak:random
func TestAReplicaAmongArbitraryPeers(t *testing.T) {
	suite.QuickChecks(t, 40)
	rapid.Check(t, func(r *rapid.T) {
		w := newPeerWorld(t, r)
		defer w.World.Loop.Close()
		r.Repeat(map[string]func(*rapid.T){
			"":              w.check,
			"elect":         w.elect,
			"reassign":      w.reassign,
			"restart":       w.restartFollower,
			"configure":     w.configure,
			"pass time":     w.passTime,
			"write":         w.write,
			"write more":    w.write,
			"truncate":      w.truncate,
			"catch up":      w.catchUp,
			"delayed fetch": w.fetchLate,
			"delete":        w.deleteRecords,
			"hand over":     w.handOver,
			"reject":        w.rejectNext,
		})
	})
}

func oneOf[T any](t *rapid.T, label string, values ...T) T {
	return rapid.SampledFrom(values).Draw(t, label)
}

func between[T ~int32 | ~int64](t *rapid.T, label string, low, high T) T {
	return T(rapid.Int64Range(int64(low), int64(high)).Draw(t, label))
}

// as returns the replica, and skips the action unless it has the role.
func (w *peerWorld) as(t *rapid.T, role replica.Role) *partition {
	if w.replica().Role() != role {
		t.Skip("another role")
	}
	return w.replica()
}

func (w *peerWorld) elect(t *rapid.T) {
	w.change(record.PartitionChangeRecord{Leader: oneOf(t, "leader", self, 2, self, kafka.NoBroker),
		ISR: brokers()[:oneOf(t, "ISR size", 2, 3)]})
	w.lowWatermark = 0
}

// reassign removes a follower's replica and adds it again.
func (w *peerWorld) reassign(t *rapid.T) {
	w.as(t, replica.Follower)
	w.change(record.PartitionChangeRecord{Leader: 2, Replicas: brokers()[1:], ISR: brokers()[1:]})
	w.change(record.PartitionChangeRecord{Leader: 2, Replicas: brokers()})
}

func (w *peerWorld) restartFollower(t *rapid.T) {
	id := oneOf(t, "broker", brokers()[1:]...)
	w.apply(&record.RegisterBrokerRecord{BrokerID: id, BrokerEpoch: w.Image.Broker(id).Epoch + 1})
}

func (w *peerWorld) configure(t *rapid.T) {
	name := oneOf(t, "setting", config.CleanupPolicy, config.RetentionMs, config.RetentionBytes,
		config.MaxCompactionLagMs, config.DeleteRetentionMs)
	if name == config.CleanupPolicy {
		w.set(name, oneOf(t, "policy", "compact", "delete", "compact,delete"))
	} else {
		w.set(name, strconv.Itoa(oneOf(t, "value", 1, 200, 1<<30)))
	}
}

func (w *peerWorld) passTime(t *rapid.T) {
	w.clock.wall += oneOf[kafka.Timestamp](t, "ms", 1, 1000, 1<<27)
	w.runFor(2 * period)
}

func (w *peerWorld) write(t *rapid.T) {
	p := w.replica()
	if p.Role() == replica.Offline {
		t.Skip("offline")
	}
	b := w.drawBatch(t)
	if p.Leads() {
		_, _, err := p.Append(b)
		w.must(err)
	} else {
		w.replicate(t, b)
	}
	if rapid.Bool().Draw(t, "roll") {
		w.must(p.Log.Roll())
	}
}

func (w *peerWorld) drawBatch(t *rapid.T) batch.Batch {
	id := between[kafka.ProducerID](t, "producer", -1, 1)
	b := batch.NewBuilder()
	if id >= 0 && w.replica().Log.InTransaction(id, 0) && rapid.Bool().Draw(t, "marker") {
		kind := oneOf(t, "outcome", batch.Abort, batch.Commit)
		return batch.BuildMarker(kind, batch.TransactionMarker{}, id, 0, w.clock.wall)
	}
	if id >= 0 {
		b.Producer(id, 0, kafka.NoSequence).Transactional()
	}
	b.Append(w.clock.wall, []byte(oneOf(t, "key", "a", "b")), []byte("value"))
	return b.Build()
}

// replicate sends the follower a batch, which may follow a gap that compaction has left.
func (w *peerWorld) replicate(t *rapid.T, b batch.Batch) {
	p := w.replica()
	response := kmsg.NewFetchResponseTopicPartition()
	base := p.Log.LogEndOffset()
	response.HighWatermark = int64(between(t, "high watermark", 0, base+1))
	if p.Log.OpenTransactions() == 0 && !b.IsTransactional() && rapid.Bool().Draw(t, "gap") {
		base += 2
		response.HighWatermark = int64(base + 1)
		p.Log.MarkVerified(p.Epoch())
	}
	b.SetBaseOffset(base)
	b.SetLeaderEpoch(p.Epoch() + oneOf[kafka.LeaderEpoch](t, "epochs ahead", 0, 0, 1))
	response.RecordBatches = b
	w.respond(response)
}

func (w *peerWorld) truncate(t *rapid.T) {
	p := w.as(t, replica.Follower)
	end := between(t, "end", p.HighWatermark(), p.Log.LogEndOffset())
	response := kmsg.NewFetchResponseTopicPartition()
	response.DivergingEpoch.Epoch = int32(p.Epoch())
	response.DivergingEpoch.EndOffset = int64(end)
	w.respond(response)
	w.change(record.PartitionChangeRecord{Leader: 2}) // no leader writes an offset twice
}

func (w *peerWorld) catchUp(t *rapid.T) {
	p := w.as(t, replica.Leader)
	for _, id := range brokers()[1:] {
		w.fetch(followerFetch{id, w.Image.Broker(id).Epoch, p.Epoch(), p.Log.FlushedStartOffset(),
			p.Log.LogEndOffset()})
	}
}

// fetchLate repeats an earlier fetch, as an abandoned connection can.
func (w *peerWorld) fetchLate(t *rapid.T) {
	p := w.as(t, replica.Leader)
	first := slices.IndexFunc(w.fetches, func(f followerFetch) bool { return f.epoch == p.Epoch() })
	if first < 0 {
		t.Skip("no fetch in this epoch")
	}
	w.fetch(oneOf(t, "fetch", w.fetches[first:]...))
}

func (w *peerWorld) deleteRecords(t *rapid.T) {
	p := w.as(t, replica.Leader)
	before := between(t, "offset", 0, p.HighWatermark())
	least := max(before, w.lowWatermark)
	w.World.Loop.Spawn("delete", func(on *task.Task) {
		low, err := p.DeleteRecords(on, before, kafka.Never)
		if err == nil && low < least {
			t.Errorf("the low watermark is %d, want at least %d", low, least)
		}
		if p.Leads() {
			w.lowWatermark = max(w.lowWatermark, low)
		}
	})
}

// handOver makes the leader act as it does with a corrupt log.
func (w *peerWorld) handOver(t *rapid.T) {
	p := w.as(t, replica.Leader)
	if proposal := p.HandOver(); proposal != nil {
		w.Run(func(on *task.Task) error {
			w.manager.propose(on, []proposed{{p, proposal}})
			return nil
		})
	}
}

func (w *peerWorld) rejectNext(t *rapid.T) {
	w.rejection = oneOf(t, "error", kafka.ErrIneligibleReplica, kafka.ErrRequestTimedOut)
}

// AlterPartition implements Controller. Like Kafka's, it rejects an ISR without the leader.
func (w *peerWorld) AlterPartition(_ *task.Task, q *kmsg.AlterPartitionRequest,
	_ time.Duration) kmsg.Response {
	code := w.rejection
	w.rejection = kafka.None
	var isr []kafka.BrokerID
	for _, member := range q.Topics[0].Partitions[0].NewEpochISR {
		id, epoch := kafka.BrokerID(member.BrokerID), kafka.BrokerEpoch(member.BrokerEpoch)
		isr = append(isr, id)
		fetched := func(f followerFetch) bool { return f.id == id && f.brokerEpoch == epoch }
		if id != self && epoch >= 0 && !slices.ContainsFunc(w.fetches, fetched) {
			w.t.Errorf("the leader vouches for broker %d in epoch %d, which has not fetched", id, epoch)
		}
	}
	if !slices.Contains(isr, self) {
		code = kafka.ErrInvalidRequest
	}
	if code == kafka.None {
		w.accepted = isr
	}
	return &kmsg.AlterPartitionResponse{Topics: []kmsg.AlterPartitionResponseTopic{{
		Partitions: []kmsg.AlterPartitionResponseTopicPartition{{ErrorCode: int16(code)}}}}}
}
