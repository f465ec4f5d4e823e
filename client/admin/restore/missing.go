package restore

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/client/admin/tiered"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// A backup lists a directory only after its topic object is written, and drops it within a task
// interval of the topic's deletion, which is before the controller's purge ends. So a listed
// directory that is absent is lost, unless `odradek remote purge` or a later owner has deleted it.

// checkDirectories reports the tiered topics that the store lacks, although the selected backup or
// that of a later lost cluster lists them.
func (p *Plan) checkDirectories(t *task.Task) error {
	b, seen := p.backup, map[string]bool{}
	for _, d := range p.directories {
		seen[d.Prefix] = true
	}
	earlier := p.earlierBackups()
	for i, generation := range slices.Backward(earlier) {
		stored, err := p.source, error(nil)
		if generation < b.generation {
			break
		} else if generation > b.generation {
			if stored, err = p.client.Bucket.Backup(t, generation); err != nil && !isLost(err) {
				return err
			}
		}
		outdated := b.repeats || p.options.BackupGeneration > 0 && i < len(earlier)-1
		for _, topic := range stored.Tiered {
			prefix := remote.TopicPrefix(kafka.TopicID(topic.ID))
			if !seen[prefix] && (!b.state.Finished || slices.Contains(b.retried, topic.Name)) {
				seen[prefix] = true
				p.reportMissing(topic, generation, outdated)
			}
		}
	}
	slices.SortStableFunc(p.Topics, func(a, b *Topic) int { return cmp.Compare(a.Name, b.Name) })
	return nil
}

// reportMissing fails a topic without a directory. It only warns if the backup is outdated.
func (p *Plan) reportMissing(topic remote.TieredTopic, generation int64, outdated bool) {
	id := kafka.TopicID(topic.ID)
	cause := fmt.Sprintf("%s lists it with ID %v, but all objects in %s are lost or have been purged",
		remote.BackupKey(generation), id, remote.TopicPrefix(id))
	replaced := slices.ContainsFunc(p.directories, func(d tiered.Directory) bool {
		return d.Topic.Name == topic.Name && d.Topic.State == remote.Live &&
			d.Topic.Generation >= generation && !p.isCurrent(d)
	})
	switch {
	case replaced:
		p.warnf("an earlier topic %s is not restored: %s", topic.Name, cause)
	case outdated:
		p.warnf("topic %s is not restored: %s", topic.Name, cause)
	case p.options.AcceptLoss:
		p.Risks = append(p.Risks, fmt.Sprintf("topic %s is NOT restored: %s", topic.Name, cause))
	default:
		// An older topic with the name must not take its place.
		p.Topics = slices.DeleteFunc(p.Topics,
			func(other *Topic) bool { return other.Name == topic.Name && !other.created })
		p.Topics = append(p.Topics, &Topic{Name: topic.Name, Err: fmt.Errorf("%s; recover them, or "+
			"pass --accept-loss to do without the topic", cause)})
		p.backup.missing = append(p.backup.missing, topic.Name)
	}
}

// checkMirror returns the damage if a generation that seems to have no mirror had or may have had
// one.
func (p *Plan) checkMirror(t *task.Task, name string, generation int64) (corruption, _ error) {
	if name == kafka.ConsumerOffsetsTopic {
		corruption = p.checkSuspects(generation)
	}
	if corruption != nil || !slices.Contains(p.earlierBackups(), generation) {
		return corruption, nil
	}
	stored, err := p.client.Bucket.Backup(t, generation)
	if err != nil && !isLost(err) {
		return nil, err
	}
	id := kafka.TopicID(stored.Mirror)
	if name == kafka.ShareGroupStateTopic {
		id = kafka.TopicID(stored.QueueMirror)
	}
	if id.IsZero() || slices.ContainsFunc(p.directories, func(d tiered.Directory) bool {
		return remote.SharesDirectory(d.ID(), id) && d.Topic.Name != "" && d.Topic.State != remote.Purging
	}) {
		return nil, nil
	}
	return fmt.Errorf("%s lists them in %s, whose objects are lost or have been purged",
		remote.BackupKey(generation), remote.TopicPrefix(id)), nil
}

// checkObjects reads all pages of a manifest, and checks that its segments exist.
func (p *Plan) checkObjects(t *task.Task, topic *Topic, m *remote.Manifest) error {
	missing, err := p.findMissing(t, topic, m)
	for attempt := 1; (missing != nil || isLost(err)) && attempt < conflictsMax; attempt++ {
		// A surviving cluster may have expired or rewritten the objects.
		next, failed := p.client.Bucket.Manifest(t, m.ID())
		if failed != nil || next.SameCommit(m) {
			break
		}
		m = next
		missing, err = p.findMissing(t, topic, m)
	}
	switch {
	case isLost(err) && p.options.AcceptLoss:
		topic.Partitions[m.Partition].Rebuilt = true
		p.Risks = append(p.Risks, fmt.Sprintf("the manifest of partition %d of topic %s is rebuilt by "+
			"reading all its segments: %v", m.Partition,
			topic.Name, err))
		return nil
	case err != nil:
		return errCorrupt(m.Partition, err)
	case missing != nil && m.Mirror && !p.options.AcceptLoss: // its leader needs every segment
		return errCorrupt(m.Partition, wrap(env.ErrNotExist, "read %s", m.Key(missing.Name)))
	case missing != nil && (missing.End < m.End || !needsLastSegment(m)):
		topic.hasLoss = true
		p.Risks = append(p.Risks, fmt.Sprintf("partition %d of topic %s LACKS at least the offsets %d "+
			"to %d, because %s is lost. Consumers pass them only after a restore with --accept-loss; "+
			"see `odradek remote verify`", m.Partition, topic.Name,
			max(missing.Base, m.Start), missing.End-1, m.Key(missing.Name)))
	}
	return p.checkLastSegment(t, topic, m)
}

// findMissing reads all pages, and returns the first segment that does not exist, if any. It fails
// if one is archived. A gap since the last restore marks the topic as damaged, because its accepted
// losses end with its ID, and an application may not have seen them.
func (p *Plan) findMissing(t *task.Task, topic *Topic, m *remote.Manifest) (
	missing *remote.Entry, failed error) {
	if len(m.Entries) == 0 {
		return nil, nil
	}
	b, prefix, listed := p.client.Bucket, remote.PartitionPrefix(m.ID()), map[string]bool{}
	archived := map[string]bool{}
	failed = b.List(t, prefix, false, func(e env.ObjectEntry) (bool, error) {
		listed[e.Key] = true
		archived[e.Key] = e.ArchiveClass != ""
		return true, nil
	})
	err := b.Walk(t, m, m.Start, func(e remote.Entry) remote.Step {
		if e.IsGap() && e.End > m.RestoredEnd {
			topic.hasLoss = true
		}
		if failed != nil {
			return remote.Stop
		} else if e.Level == 0 && archived[m.Key(e.Name)] {
			failed = b.Check(t, m, e) // a retrieved object is still listed with its class
		} else if e.Level == 0 && missing == nil && !listed[m.Key(e.Name)] { // a listing may be stale
			if _, failed = b.Download(t, m, e, nil); isLost(failed) {
				missing, failed = &e, nil
			}
		}
		return remote.Enter
	})
	return missing, cmp.Or(failed, err)
}
