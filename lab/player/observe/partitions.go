package observe

import (
	"slices"
	"strconv"
	"strings"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/replica"
)

// Partitions returns the partitions of all topics but the internal ones, with the last recordsMax
// records of each replica.
func (o *Observer) Partitions(recordsMax int) []Partition {
	partitions := []Partition{}
	for id := range partitionsOf(o.metadata) {
		if !controller.IsInternal(o.metadata.TopicByID(id.Topic).Name) {
			partitions = append(partitions, o.partition(id, recordsMax))
		}
	}
	return partitions
}

// Partition returns the partition named TOPIC-INDEX, with the last recordsMax records of each
// replica. For an internal topic, only the replicas that are open have offsets and records.
func (o *Observer) Partition(name string, recordsMax int) (Partition, bool) {
	dash := strings.LastIndexByte(name, '-')
	index, err := strconv.ParseUint(name[dash+1:], 10, 31)
	if dash < 0 || err != nil {
		return Partition{}, false
	}
	topic := o.metadata.Topic(name[:dash])
	if topic == nil || topic.Partition(kafka.Partition(index)) == nil {
		return Partition{}, false
	}
	id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(index)}
	return o.partition(id, recordsMax), true
}

func (o *Observer) partition(id kafka.TopicPartition, recordsMax int) Partition {
	assigned := o.metadata.Partition(id)
	topic := o.metadata.TopicByID(id.Topic).Name
	p := Partition{
		Name:        partitionName(topic, id.Partition),
		Topic:       topic,
		Index:       int32(id.Partition),
		Leader:      o.name(assigned.Leader),
		LeaderEpoch: int32(assigned.LeaderEpoch),
		ISR:         o.names(assigned.ISR),
		ELR:         o.names(assigned.ELR),
	}
	for _, broker := range assigned.Replicas {
		r := o.replica(o.node(broker), topic, id, recordsMax)
		if broker == o.lastLeaders[id] {
			p.HighWatermark = r.HighWatermark
		}
		p.Replicas = append(p.Replicas, r)
	}
	return p
}

func (o *Observer) replica(n *nodeView, topic string, id kafka.TopicPartition,
	recordsMax int) Replica {
	live := n.Replica(topic, id.Partition)
	open := live != nil && live.Log.Failed() == nil
	view := n.replicas[id]
	if view == nil || view.log == nil {
		view = &replicaView{node: n, id: id, topic: topic}
		view.state.Role = replica.Offline.String()
		if open {
			view.copyState(live)
			view.reload()
		}
	}
	r := view.state
	r.Node = n.Name()
	r.Status = n.status()
	if r.Status == Up && !open {
		r.Status = Offline
	}
	r.Omitted = max(len(view.entries)-recordsMax, 0)
	r.Records = o.records(view, view.entries[r.Omitted:])
	return r
}

// records converts the last entries of a replica. It goes backwards, so that it meets each marker
// before the records of its transaction.
func (o *Observer) records(r *replicaView, entries []entry) []Record {
	records := make([]Record, len(entries))
	commits := map[kafka.ProducerID]bool{}
	leader := o.leaderView(r.id)
	for i, e := range slices.Backward(entries) {
		record := Record{
			Offset:    int64(e.offset),
			Epoch:     int32(e.epoch),
			Flushed:   int64(e.offset) < r.state.FlushedOffset,
			Committed: int64(e.offset) < r.state.HighWatermark,
			Diverged:  leader != nil && leader.contradicts(e),
			Corrupt:   e.corrupt,
		}
		if e.control {
			record.Control = e.marker()
			commits[e.producer] = e.commits
		} else {
			record.Key = string(e.Key)
			record.Value = string(e.Value)
			record.Tombstone = e.Value == nil
			origin := o.mark(r, e)
			record.Producer = origin.Producer
			record.Acknowledged = origin.Acknowledged && !o.isExtraCopy(r.id, e, origin)
			record.Transaction = e.outcome(commits)
		}
		records[i] = record
	}
	return records
}

// outcome returns Record.Transaction. commits has the next marker of each producer.
func (e entry) outcome(commits map[kafka.ProducerID]bool) string {
	committed, ended := commits[e.producer]
	switch {
	case !e.transactional:
		return ""
	case !ended:
		return "open"
	case committed:
		return "committed"
	}
	return "aborted"
}

// leaderView returns the leader's replica once the leader knows of its election, or nil.
func (o *Observer) leaderView(id kafka.TopicPartition) *replicaView {
	p := o.metadata.Partition(id)
	if p.Leader == kafka.NoBroker {
		return nil
	}
	r := o.node(p.Leader).replicas[id]
	if r == nil || r.log == nil || r.state.LeaderEpoch != int32(p.LeaderEpoch) {
		return nil
	}
	return r
}

// contradicts reports whether a leader's log ends before an entry, or has another at its offset.
func (r *replicaView) contradicts(e entry) bool {
	if int64(e.offset) >= r.state.LogEndOffset {
		return true
	}
	epoch := r.log.EpochAt(e.offset)
	return epoch != kafka.NoLeaderEpoch && epoch != e.epoch
}

// isExtraCopy reports whether the acknowledgement of a retried record refers to another copy: one
// at another offset, or one that another leader has appended at the same offset.
func (o *Observer) isExtraCopy(id kafka.TopicPartition, e entry, origin Origin) bool {
	if origin.Offset >= 0 && origin.Offset != e.offset {
		return true
	}
	responder := o.node(origin.Broker)
	if responder == nil || responder.replicas[id] == nil {
		return false
	}
	entries := responder.replicas[id].entries
	i, found := search(entries, e.offset)
	return found && entries[i].epoch != e.epoch && entries[i].identity() == e.identity()
}

func (o *Observer) mark(r *replicaView, e entry) Origin {
	if o.options.Mark == nil || e.control {
		return Origin{}
	}
	return o.options.Mark(Stored{
		Topic:     r.topic,
		Partition: r.id.Partition,
		Offset:    e.offset,
		Timestamp: e.timestamp,
		Record:    e.Record,
	})
}
