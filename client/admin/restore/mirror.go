package restore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/client/admin/tiered"
	"odradek/core/batch"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/protocol/statetopic"
	"odradek/core/remote"
	"odradek/core/task"
)

// A topic's committed offsets are in the mirror of __consumer_offsets that has the topic's
// generation, and its queues in that of __share_group_state. If that cluster was itself restored
// and lost soon after, the mirrors may lack what was restored, so the journal is the base.

// journalAgeMaxMs is how long a cluster must have used a restored topic until its mirror alone
// counts. The mirror's tombstones of deleted groups last at least that long.
const journalAgeMaxMs = 12 * 60 * 60 * 1000

// offset is a group's committed offset in a partition of a topic.
type offset struct {
	Group     string          `json:"group"`
	Partition kafka.Partition `json:"partition"`
	// Offset is negative if it was deleted.
	Offset   kafka.Offset `json:"offset"`
	Metadata string       `json:"metadata,omitempty"`
}

type offsetKey struct {
	group     string
	partition kafka.Partition
}

// offsetTable holds the latest offsets of a topic.
type offsetTable struct {
	topic   *Topic
	offsets []offset
	index   map[offsetKey]int
}

func (table *offsetTable) set(o offset, replace bool) {
	key := offsetKey{o.Group, o.Partition}
	if i, ok := table.index[key]; !ok {
		table.index[key], table.offsets = len(table.offsets), append(table.offsets, o)
	} else if replace {
		table.offsets[i] = o
	}
}

// planOffsets finds the offsets of the topics that are yet to be created, and checks their groups.
func (p *Plan) planOffsets(t *task.Task) error {
	topics := uncreated(slices.Concat(p.pending(), p.untiered()))
	for rest := topics; len(rest) > 0; {
		generation := rest[0].directory.Topic.Generation
		other := func(topic *Topic) bool { return topic.directory.Topic.Generation != generation }
		if err := p.readOffsets(t, generation, slices.DeleteFunc(slices.Clone(rest), other)); err != nil {
			return err
		}
		rest = slices.DeleteFunc(slices.Clone(rest), func(topic *Topic) bool { return !other(topic) })
	}
	return p.checkGroups(t)
}

// mirrorOf returns a generation's mirror, unless it has none or it is this cluster's.
func (p *Plan) mirrorOf(name string, generation int64) (mirror *tiered.Directory) {
	own, _ := p.existing(name)
	for i, d := range p.directories {
		if d.Topic.Name != name || d.Topic.Generation != generation || d.Topic.State == remote.Purging {
			continue
		} else if d.ID() == own || p.isCurrent(d) {
			return nil
		} else if mirror == nil || d.Topic.State == remote.Live {
			mirror = &p.directories[i]
		}
	}
	return mirror
}

// mirrors is what the mirrors of a generation show.
type mirrors struct {
	generation int64
	tables     map[string]*offsetTable
	queues     *queueTable
	// uploaded is the time of the last upload, and damage the first lost object.
	uploaded   kafka.Timestamp
	corruption error
}

// readOffsets sets the offsets and queues in the journals of a generation's topics.
func (p *Plan) readOffsets(t *task.Task, generation int64, topics []*Topic) error {
	m := &mirrors{generation: generation, tables: map[string]*offsetTable{}, queues: newQueueTable()}
	for _, topic := range topics {
		m.tables[topic.Name] = &offsetTable{topic: topic, index: map[offsetKey]int{}}
	}
	if err := p.readMirror(t, m, kafka.ConsumerOffsetsTopic, m.replayGroups); err != nil {
		return wrap(err, "read the committed offsets")
	}
	if err := p.readMirror(t, m, kafka.ShareGroupStateTopic, m.queues.replayState); err != nil {
		return wrap(err, "read the progress of queues")
	}
	if m.corruption != nil && (p.options.AcceptLoss || p.options.SkipOffsets) {
		p.warnf("some committed offsets of generation %d are lost or outdated: %v", generation,
			m.corruption)
		m.corruption = nil
	}
	found := p.mirrorOf(kafka.ConsumerOffsetsTopic, generation) != nil
	var stored []*Topic
	for _, topic := range topics {
		p.setGroups(topic, m)
		if topic.untiered {
			topic.clampGroups()
			continue
		}
		stored = append(stored, topic)
		found = found || len(topic.journal.Offsets) > 0
		if m.corruption != nil {
			topic.Err = fmt.Errorf("read its committed offsets: %w; recover the object, or pass "+
				"--accept-loss to restore the offsets that remain", m.corruption)
		}
	}
	if !found && len(stored) > 0 && !p.options.SkipOffsets {
		p.warnf("the store has no committed offsets for %s: either none were uploaded, or their "+
			"objects are lost. Consumers start at their auto.offset.reset", nameTopics(stored))
	}
	return nil
}

// setGroups sets a topic's offsets and queues, from the mirrors and its previous journal.
func (p *Plan) setGroups(topic *Topic, m *mirrors) {
	if topic.kind() == statetopic.ConnectorConfigs {
		return // the offset that workers commit there has no meaning
	}
	used := max(m.uploaded, topic.directory.Topic.DeletedAt)
	for _, partition := range topic.Partitions {
		used = max(used, partition.Uploaded)
	}
	base := topic.previous
	// If this cluster has deleted the topic, it has deleted its offsets too.
	if base.Finished && (used >= base.At+journalAgeMaxMs || p.isCurrent(topic.directory)) {
		base = journal{}
	}
	table := m.tables[topic.Name]
	for _, o := range base.Offsets {
		table.set(o, false)
	}
	j := &topic.journal
	j.Offsets = slices.DeleteFunc(table.offsets, func(o offset) bool { return o.Offset < 0 })
	slices.SortFunc(j.Offsets, func(a, b offset) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Partition, b.Partition))
	})
	j.Queues = m.queues.queuesOf(topic, base.Queues)
}

func nameTopics(topics []*Topic) string {
	if len(topics) > 1 {
		return fmt.Sprintf("topic %s and %d more", topics[0].Name, len(topics)-1)
	}
	return "topic " + topics[0].Name
}

// replayer applies a committed record of a mirror.
type replayer func(key, value []byte) error

// readMirror replays all partitions of a mirror. A partition's replay ends at a damaged object, so
// its offsets are at worst too low.
func (p *Plan) readMirror(t *task.Task, all *mirrors, name string, apply replayer) error {
	d := p.mirrorOf(name, all.generation)
	if d == nil {
		corruption, err := p.checkMirror(t, name, all.generation)
		all.corruption = cmp.Or(all.corruption, corruption)
		return err
	}
	partitions, err := tiered.Partitions(t, p.client.Bucket, *d)
	if err != nil {
		return err
	}
	tiered.MarkLost(*d, partitions)
	return each(t, len(partitions), func(t *task.Task, i int) error {
		p.client.progressf("reading %s (partition %d of %d)", name, i+1, len(partitions))
		m, err := partitions[i].Manifest, partitions[i].Err
		for attempt := 1; m != nil; attempt++ {
			all.uploaded = max(all.uploaded, m.Total().Uploaded)
			if err = p.replay(t, m, apply); !isLost(err) || attempt == conflictsMax {
				break
			}
			// A surviving cluster may have rewritten the mirror.
			next, failed := p.client.Bucket.Manifest(t, m.ID())
			if failed != nil || next.SameCommit(m) {
				break
			}
			m = next
		}
		if isLost(err) {
			all.corruption = cmp.Or(all.corruption, err)
			return nil
		}
		return err
	})
}

func (p *Plan) replay(t *task.Task, m *remote.Manifest, apply replayer) error {
	return p.eachSegment(t, m, func(e remote.Entry, s *remote.Segment) error {
		err := s.Each(func(b batch.Batch) error {
			if b.NextOffset() <= max(m.Start, e.Base) || b.IsControl() ||
				b.IsTransactional() && s.IsAborted(b.ProducerID(), b.BaseOffset()) {
				return nil
			}
			return replayBatch(b, apply)
		})
		return wrap(err, "read %s", m.Key(e.Name))
	})
}

// eachSegment downloads a manifest's segments in order. An error of visit counts as corruption.
func (p *Plan) eachSegment(t *task.Task, m *remote.Manifest,
	visit func(remote.Entry, *remote.Segment) error) error {
	for from := m.Start; from < m.End; {
		entries, err := p.client.Bucket.Segments(t, m, from, 1)
		if err != nil {
			return err
		}
		s, err := p.client.Bucket.Download(t, m, entries[0], nil)
		if err != nil {
			return err
		}
		if err := visit(entries[0], &s); err != nil {
			return fmt.Errorf("%w: %w", remote.ErrCorrupt, err)
		}
		from = entries[0].End
	}
	return nil
}

func replayBatch(b batch.Batch, apply replayer) error {
	records := b.Records(batch.Limits{})
	for records.Next() {
		if err := apply(records.Record().Key, records.Record().Value); err != nil {
			return err
		}
	}
	return records.Err()
}

// replayGroups applies a record of __consumer_offsets.
func (m *mirrors) replayGroups(key, value []byte) error {
	parsed, err := record.Parse(key, value)
	if err != nil && !errors.Is(err, record.ErrUnknown) {
		return err
	}
	switch r := parsed.(type) {
	case *record.ShareGroupStatePartitionMetadata:
		m.queues.replayGroup(r)
	case *record.OffsetCommit:
		if table := m.tables[r.Topic]; table != nil {
			table.replay(r)
		}
	}
	return nil
}

func (table *offsetTable) replay(commit *record.OffsetCommit) {
	o := offset{Group: commit.Group, Partition: commit.Partition, Offset: kafka.NoOffset}
	// After a deletion, an offset without an ID may belong to a later topic with the same name.
	if d, v := &table.topic.directory, commit.Value; v != nil &&
		(v.TopicID == d.ID() || v.TopicID.IsZero() && d.Topic.State != remote.Deleted) {
		o.Offset, o.Metadata = v.Offset, v.Metadata
	}
	table.set(o, true)
}
