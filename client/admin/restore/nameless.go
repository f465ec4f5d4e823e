package restore

import (
	"fmt"
	"slices"

	"odradek/client/admin/tiered"
	"odradek/core/batch"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// contents is what the records of a directory without a name show.
type contents int

const (
	// noContents means that there are no records, and unknownContents that none are readable.
	noContents contents = iota
	unknownContents
	offsetContents
	otherContents
)

// findMirrors recognizes the mirrors whose topic objects are lost, and gives their directories
// their names. It changes nothing in the store.
func (p *Plan) findMirrors(t *task.Task) error {
	for i, d := range p.directories {
		if d.Topic.Name != "" || d.Topic.State == remote.Purging ||
			remote.SharesDirectory(d.ID(), p.options.ID) {
			continue
		}
		named, err := p.nameQueueMirror(t, &p.directories[i])
		if err != nil {
			return err
		}
		if named {
			continue
		}
		found, err := p.examine(t, &d)
		if err != nil {
			return wrap(err, "examine %s", d.Prefix)
		} else if found == offsetContents {
			// An idle manifest keeps its generation when its cluster starts another.
			if slices.Contains(p.Previous.Witnesses, d.Topic.ID) {
				d.Topic.Generation = max(d.Topic.Generation, p.Previous.Generation)
			}
			d.Topic.Name = kafka.ConsumerOffsetsTopic
			p.directories[i] = d
		}
		if found == offsetContents || found == unknownContents {
			p.suspects = append(p.suspects, d)
		}
	}
	return nil
}

// nameQueueMirror names a directory if a backup lists it as that of __share_group_state.
func (p *Plan) nameQueueMirror(t *task.Task, d *tiered.Directory) (named bool, _ error) {
	for _, generation := range slices.Backward(p.backups) {
		stored, err := p.client.Bucket.Backup(t, generation)
		if err != nil && !isLost(err) {
			return false, err
		}
		if remote.SharesDirectory(d.ID(), kafka.TopicID(stored.QueueMirror)) {
			d.Topic = remote.Topic{ID: stored.QueueMirror, Name: kafka.ShareGroupStateTopic,
				Generation: generation}
			return true, nil
		}
	}
	return false, nil
}

// examine reads a directory's manifests, from which it sets the ID and the generation, and as few
// segments as possible.
func (p *Plan) examine(t *task.Task, d *tiered.Directory) (found contents, _ error) {
	partitions, err := tiered.Partitions(t, p.client.Bucket, *d)
	if err != nil {
		return found, err
	}
	for _, partition := range partitions {
		m := partition.Manifest
		if m != nil && m.Writer.Generation > d.Topic.Generation {
			d.Topic.ID, d.Topic.Generation = m.Topic, m.Writer.Generation
		}
		switch {
		case m == nil:
			found = max(found, unknownContents)
		case len(m.Entries) == 0 || found > unknownContents:
		case !m.Mirror:
			found = otherContents
		default:
			s, err := p.client.Bucket.Download(t, m, m.Entries[0], nil)
			if found = unknownContents; err == nil {
				found = classify(&s)
			} else if !isLost(err) {
				return found, err
			}
		}
	}
	return found, nil
}

// classify reports whether most of a segment's values are records of a group coordinator.
func classify(s *remote.Segment) contents {
	known, other := 0, 0
	err := s.Each(func(b batch.Batch) error {
		records := b.Records(batch.Limits{SkipAbove: batch.LargeRecordBytes})
		for !b.IsControl() && records.Next() {
			if r := records.Record(); r.Value == nil {
				continue
			} else if _, err := record.Parse(r.Key, r.Value); err == nil {
				known++
			} else {
				other++
			}
		}
		return records.Err()
	})
	switch {
	case err != nil || known+other == 0:
		return unknownContents
	case known > other:
		return offsetContents
	}
	return otherContents
}

// checkSuspects returns an error if a directory without a name may be the mirror of a generation
// that seems to have none.
func (p *Plan) checkSuspects(generation int64) error {
	for _, d := range p.suspects {
		if d.Topic.Generation <= generation && !(p.Owned && generation == p.Generation) {
			return fmt.Errorf("they may be in %s, but %s is lost", d.Prefix, remote.TopicKey(d.Prefix))
		}
	}
	return nil
}
