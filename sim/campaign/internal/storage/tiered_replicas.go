package storage

import (
	"cmp"
	"iter"
	"path"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/replica"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/client"
)

// replicaOn returns a node's open replica of a partition, or nil.
func replicaOn(n *harness.Node, id kafka.TopicPartition) *replica.Replica {
	for _, shard := range n.Shards() {
		if r := shard.Replica(id); r != nil && r.Log.Failed() == nil && !n.Doomed() {
			return r
		}
	}
	return nil
}

// replicasOf returns the open replicas of a partition.
func (w *Tiered) replicasOf(id kafka.TopicPartition) iter.Seq2[*harness.Node, *replica.Replica] {
	return func(yield func(*harness.Node, *replica.Replica) bool) {
		for _, n := range w.run.Cluster.Brokers {
			if r := replicaOn(n, id); r != nil && !yield(n, r) {
				return
			}
		}
	}
}

// watchedStore checks a segment at the start of its upload. When the upload takes effect, the
// process may be gone.
type watchedStore struct {
	env.ObjectStore
	workload *Tiered
	node     *harness.Node
}

// Put implements env.ObjectStore.
func (s watchedStore) Put(t *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	dir, last := path.Split(q.Key)
	name, ok := remote.ParseName(last)
	for _, shard := range s.node.Shards() {
		for id, r := range shard.Replicas() {
			if !ok || !r.Leads() || r.Epoch() != name.Epoch || r.Log.Failed() != nil ||
				remote.PartitionPrefix(id) != dir || s.node.Doomed() {
				continue
			}
			if end := min(r.LastStableOffset(), r.Log.DurableEndOffset()); name.End > end {
				s.workload.fail(ruleContent, s.node.Name(), "it uploads %s, although %s is stable and "+
					"durable only up to offset %d", q.Key, r.Log.Dir(), end)
			}
		}
	}
	s.workload.sent[q.Key] = s.workload.run.World.Now()
	return s.ObjectStore.Put(t, q)
}

// checkTrim checks a manifest whose start offset has advanced.
func (w *Tiered) checkTrim(who string, p *stored) {
	state := w.run.NewestImage().Partition(p.ID())
	for n, r := range w.replicasOf(p.ID()) {
		inSync := state != nil && (w.run.Shape.Nodes < 2 || slices.Contains(state.ISR, n.ID))
		if inSync && r.Log.HasOffloaded() && r.Log.LogStartOffset() < p.Start && isExact(r.Topic) {
			w.fail(ruleRetention, who, "it removes the remote records of %s below offset %d, but the log "+
				"of %s, which is in the ISR, starts at %d", r.Log.Dir(), p.Start, n.Name(),
				r.Log.LogStartOffset())
		}
	}
}

// isExact reports whether a topic loses records only by retention and DeleteRecords.
func isExact(topic string) bool { return topic != shape.SwitchedTopic && topic != uncleanTopic }

// pollInterval is the time between two checks of all replicas. idlePollInterval replaces it for the
// end of a run, which has long idle periods.
const pollInterval, idlePollInterval = 20 * time.Millisecond, 250 * time.Millisecond

// poll checks that the bucket has every record that a replica has offloaded.
func (w *Tiered) poll() {
	r, interval := w.run, pollInterval
	if r.Idled {
		interval = idlePollInterval
	}
	r.World.RunAt(r.World.Now().Plus(interval), w.poll)
	for _, n := range r.Cluster.Brokers {
		for id, l := range w.offloadedLogs(n) {
			r.Sometimes(siteOffloaded, !r.Healed)
			w.checkCovered(n, id, l)
		}
		w.checkCache(n)
	}
}

// CheckOffloaded checks that the bucket has every record that a machine has offloaded. It does not
// change a run that passes, and may be called during a turn.
func (w *Tiered) CheckOffloaded(machine *sim.Node) {
	for _, n := range w.run.Cluster.Brokers {
		if n.Node.Node != machine {
			continue
		}
		for id, l := range w.offloadedLogs(n) {
			w.checkCovered(n, id, l)
		}
	}
}

// offloadedLogs yields the logs of a node that rely on the bucket.
func (w *Tiered) offloadedLogs(n *harness.Node) iter.Seq2[kafka.TopicPartition, *log.Log] {
	return func(yield func(kafka.TopicPartition, *log.Log) bool) {
		for _, shard := range n.Shards() {
			for id, one := range shard.Replicas() {
				if one.Log.Failed() != nil || !one.Log.HasOffloaded() || one.Topic == shape.SwitchedTopic {
					continue
				}
				if w.run.NewestImage().TopicByID(id.Topic) != nil && !yield(id, one.Log) {
					return
				}
			}
		}
	}
}

// checkCache checks the number of cached blocks, of which responses may hold half as many again.
func (w *Tiered) checkCache(n *harness.Node) {
	limit, files := w.run.Shape.LowerLimit("blocks in the remote cache", 2, 128), 0
	if open := w.run.Shape.SegmentsOpen; open > 0 { // descriptors are scarce
		limit = min(limit, max(open/6, 2))
	}
	for _, d := range n.Disks() {
		names := d.OpenDeleted()
		files += len(slices.DeleteFunc(names, func(s string) bool { return !harness.IsCacheFile(s) }))
	}
	if shards := len(n.Shards()); shards > 0 && files > 2*shards*(limit+limit/2) { // open and pinned
		w.fail(ruleBounded, n.Name(), "it has %d cache files for %d blocks per shard", files, limit)
	}
}

func (w *Tiered) checkCovered(n *harness.Node, id kafka.TopicPartition, l *log.Log) {
	p, last := w.partitions[remote.PartitionPrefix(id)], l.LocalStartOffset()-1
	switch {
	case p == nil && w.topic(remote.TopicPrefix(id.Topic)).State != remote.Live:
		// The topic was deleted, and no running broker knows that yet.
	case p == nil || p.End <= last:
		w.fail(ruleCovered, n.Name(), "%s has offloaded offset %d, which the bucket lacks", l.Dir(), last)
	case last >= p.Start && l.EpochAt(last) >= 0 && l.EpochAt(last) != p.EpochAt(last):
		w.fail(ruleCovered, n.Name(), "%s has offloaded offset %d of epoch %d, but the bucket has %d",
			l.Dir(), last, l.EpochAt(last), p.EpochAt(last))
	}
}

// promptly is too short for a record to be appended, uploaded and offloaded.
const promptly = 4 * time.Millisecond

// checkFetch checks the size and the errors of a Fetch response.
func (w *Tiered) checkFetch(a *harness.Actor, call *client.Call, response kmsg.Response,
	took time.Duration) {
	request, ok := call.Request.(*kmsg.FetchRequest)
	reply, _ := response.(*kmsg.FetchResponse)
	if !ok || reply == nil || a.ExpectsErrors || request.ReplicaID >= 0 {
		return
	}
	first, total := 0, 0
	for _, t := range reply.Topics {
		for _, p := range t.Partitions {
			if b, _, err := batch.Next(p.RecordBatches); total == 0 && err == nil {
				first = len(b)
			}
			total += len(p.RecordBatches)
			if kafka.ErrorCode(p.ErrorCode) == kafka.ErrOffsetOutOfRange && took < promptly {
				w.checkOutOfRange(call.Conn().Broker(), request,
					kafka.TopicPartition{Topic: t.TopicID, Partition: kafka.Partition(p.Partition)})
			}
		}
	}
	if first > 0 && total > max(first, int(request.MaxBytes)) {
		w.fail(ruleBounded, a.Name, "Fetch with max_bytes=%d returned %d bytes", request.MaxBytes, total)
	}
}

// checkOutOfRange checks that no consumer is reset while its records are in the bucket.
func (w *Tiered) checkOutOfRange(broker kafka.BrokerID, request *kmsg.FetchRequest,
	id kafka.TopicPartition) {
	n := w.run.Cluster.Node(broker)
	if n == nil || replicaOn(n, id) == nil {
		return
	}
	r := replicaOn(n, id)
	for _, t := range request.Topics {
		for _, p := range t.Partitions {
			at := kafka.Offset(p.FetchOffset)
			if t.TopicID == id.Topic && p.Partition == int32(id.Partition) && r.Leads() &&
				at >= r.Log.LogStartOffset() && at < r.Log.LocalStartOffset() {
				w.fail(ruleCovered, n.Name(), "%s: the remote offset %d is out of range", r.Log.Dir(), at)
			}
		}
	}
}

// compareProducers checks that a follower, which may have started from the bucket, knows each
// producer's last batch. A replica need not know producers whose records were deleted.
func (w *Tiered) compareProducers(leader, follower *replica.Replica, n *harness.Node) {
	if leader.Log.LogEndOffset() != follower.Log.LogEndOffset() || !follower.Log.HasOffloaded() {
		return
	}
	start := max(leader.Log.LogStartOffset(), follower.Log.LogStartOffset())
	known := func(r *replica.Replica) []log.ProducerSnapshot {
		all := slices.DeleteFunc(r.Log.Producers(),
			func(p log.ProducerSnapshot) bool { return p.LastOffset < start })
		for i := range all {
			// These may come from records below the start.
			all[i].CoordinatorEpoch, all[i].TransactionStart = 0, min(all[i].TransactionStart, 0)
		}
		slices.SortFunc(all, func(a, b log.ProducerSnapshot) int { return cmp.Compare(a.ID, b.ID) })
		return all
	}
	got, want := known(follower), known(leader)
	if !slices.Equal(got, want) && w.run.ProducerMayExpireSince(0) {
		// Each replica expires producers by its own clock.
		got = alsoIn(got, want)
		want = alsoIn(want, got)
	}
	if !slices.Equal(got, want) {
		w.fail(ruleBootstrap, n.Name(), "%s has the producers %+v, but its leader has %+v",
			follower.Log.Dir(), got, want)
	}
}

// alsoIn returns those of the producers whose IDs are among others.
func alsoIn(producers, others []log.ProducerSnapshot) []log.ProducerSnapshot {
	return slices.DeleteFunc(producers, func(p log.ProducerSnapshot) bool {
		return !slices.ContainsFunc(others, func(o log.ProducerSnapshot) bool { return o.ID == p.ID })
	})
}
