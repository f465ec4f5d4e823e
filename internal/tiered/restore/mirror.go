package restore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/core/batch"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/tiered"
	"odradek/internal/tiered/remote"
)

// A topic's committed offsets are in the mirror of __consumer_offsets that has the topic's
// generation. If that cluster was itself restored and lost soon after, the mirror may lack the
// restored offsets, so those in the journal are the base.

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
	topics := slices.DeleteFunc(p.pending(), func(topic *Topic) bool { return topic.created })
	for rest := topics; len(rest) > 0; {
		generation := rest[0].directory.Topic.Generation
		other := func(topic *Topic) bool { return topic.directory.Topic.Generation != generation }
		if err := p.readOffsets(t, generation, slices.DeleteFunc(slices.Clone(rest), other)); err != nil {
			return err
		}
		rest = slices.DeleteFunc(slices.Clone(rest), func(topic *Topic) bool { return !other(topic) })
	}
	return p.checkGroups(t, topics)
}

// mirrorOf returns a generation's mirror, unless it has none or it is this cluster's.
func (p *Plan) mirrorOf(generation int64) (mirror *tiered.Directory) {
	own, _ := p.existing(kafka.ConsumerOffsetsTopic)
	for i, d := range p.directories {
		if d.Topic.Name != kafka.ConsumerOffsetsTopic || d.Topic.Generation != generation ||
			d.Topic.State == remote.Purging {
			continue
		} else if d.ID() == own || p.isCurrent(d) {
			return nil
		} else if mirror == nil || d.Topic.State == remote.Live {
			mirror = &p.directories[i]
		}
	}
	return mirror
}

// readOffsets sets the offsets in the journals of a generation's topics.
func (p *Plan) readOffsets(t *task.Task, generation int64, topics []*Topic) error {
	tables := map[string]*offsetTable{}
	for _, topic := range topics {
		tables[topic.Name] = &offsetTable{topic: topic, index: map[offsetKey]int{}}
	}
	mirror, uploaded, damage := p.mirrorOf(generation), kafka.NoTimestamp, error(nil)
	var err error
	if mirror != nil {
		uploaded, damage, err = p.readMirror(t, *mirror, tables)
	} else {
		damage, err = p.checkMirror(t, generation)
	}
	if err != nil {
		return wrap(err, "read the committed offsets")
	}
	if damage != nil && (p.options.AcceptLoss || p.options.SkipOffsets) {
		p.warnf("some committed offsets of generation %d are lost or outdated: %v", generation, damage)
		damage = nil
	}
	found := mirror != nil
	for _, topic := range topics {
		table, used := tables[topic.Name], max(uploaded, topic.directory.Topic.DeletedAt)
		for _, partition := range topic.Partitions {
			used = max(used, partition.Uploaded)
		}
		// If this cluster has deleted the topic, it has deleted those offsets too.
		if j := &topic.previous; !j.Finished ||
			used < j.At+journalAgeMaxMs && !p.isCurrent(topic.directory) {
			for _, o := range j.Offsets {
				table.set(o, false)
			}
		}
		topic.journal.Offsets = slices.DeleteFunc(table.offsets,
			func(o offset) bool { return o.Offset < 0 })
		slices.SortFunc(topic.journal.Offsets, func(a, b offset) int {
			return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Partition, b.Partition))
		})
		if found = found || len(topic.journal.Offsets) > 0; damage != nil {
			topic.Err = fmt.Errorf("read its committed offsets: %w; recover the object, or pass "+
				"--accept-loss to restore the offsets that remain", damage)
		}
	}
	if !found && !p.options.SkipOffsets {
		p.warnf("the store has no committed offsets for %s: either none were uploaded, or their "+
			"objects are lost. Consumers start at their auto.offset.reset", nameTopics(topics))
	}
	return nil
}

func nameTopics(topics []*Topic) string {
	if len(topics) > 1 {
		return fmt.Sprintf("topic %s and %d more", topics[0].Name, len(topics)-1)
	}
	return "topic " + topics[0].Name
}

// readMirror replays all partitions of a mirror, and returns the time of its last upload and the
// first damage. A partition's replay ends at a damaged object, so its offsets are at worst too low.
func (p *Plan) readMirror(t *task.Task, d tiered.Directory, tables map[string]*offsetTable) (
	uploaded kafka.Timestamp, damage, err error) {
	partitions, err := tiered.Partitions(t, p.client.Bucket, d)
	if err != nil {
		return 0, nil, err
	}
	err = each(t, len(partitions), func(t *task.Task, i int) error {
		p.client.progressf("reading the committed offsets (partition %d of %d)", i+1, len(partitions))
		m, err := partitions[i].Manifest, partitions[i].Err
		for attempt := 1; m != nil; attempt++ {
			uploaded = max(uploaded, m.Total().Uploaded)
			if err = p.replay(t, m, tables); !isLost(err) || attempt == conflictsMax {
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
			damage, err = cmp.Or(damage, err), nil
		}
		return err
	})
	return uploaded, damage, err
}

func (p *Plan) replay(t *task.Task, m *remote.Manifest, tables map[string]*offsetTable) error {
	return p.eachSegment(t, m, func(e remote.Entry, s *remote.Segment) error {
		err := s.Each(func(b batch.Batch) error {
			if b.NextOffset() <= max(m.Start, e.Base) || b.IsControl() ||
				b.IsTransactional() && s.IsAborted(b.ProducerID(), b.BaseOffset()) {
				return nil
			}
			return replayBatch(b, tables)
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

func replayBatch(b batch.Batch, tables map[string]*offsetTable) error {
	records := b.Records(batch.Limits{})
	for records.Next() {
		parsed, err := record.Parse(records.Record().Key, records.Record().Value)
		if err != nil && !errors.Is(err, record.ErrUnknown) {
			return err
		}
		commit, ok := parsed.(*record.OffsetCommit)
		if !ok || tables[commit.Topic] == nil {
			continue
		}
		table := tables[commit.Topic]
		o := offset{Group: commit.Group, Partition: commit.Partition, Offset: kafka.NoOffset}
		// After a deletion, an offset without an ID may belong to a later topic with the same name.
		if d, v := &table.topic.directory, commit.Value; v != nil &&
			(v.TopicID == d.ID() || v.TopicID.IsZero() && d.Topic.State != remote.Deleted) {
			o.Offset, o.Metadata = v.Offset, v.Metadata
		}
		table.set(o, true)
	}
	return records.Err()
}
