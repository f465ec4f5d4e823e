package recovery

import (
	"cmp"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
)

// checkpointsMax bounds the checkpoints that are kept of each changelog. At the default commit
// interval they cover more than 15 minutes.
const checkpointsMax = 10_000

// legacyEndsMax is the number of stores above which a stamp of version 0.4 omits end offsets.
const legacyEndsMax = 188

// align makes the stores and the positions of a task belong to the same commit.
func (c *comparison) align(t *commit) error {
	if !t.stamped || len(t.stores) > legacyEndsMax {
		for _, l := range t.stores {
			if l.end > 0 || c.topics[l.Topic].end(l.Partition) > 0 {
				c.differ(l.Topic, "no commit shows which input the state in %s belongs to, so updates may "+
					"be lost or applied twice", l)
			}
		}
		return nil
	}
	level, err := c.chooseCommit(t)
	if err != nil || level == certain {
		return err
	}
	for _, l := range t.stores {
		log := c.topics[l.Topic]
		switch {
		case len(l.undo) > 0:
			c.differ(l.Topic, "%s would be rolled back to offset %d, which loses values if it was being "+
				"compacted", l, l.end)
		case c.isShort(l):
			c.differ(l.Topic, "%s ends at offset %d, but was committed up to %d, so its store lacks "+
				"updates", l, log.shared(l.id, l.Partition), l.end)
		case level == impossible && log.end(l.Partition) > l.end:
			c.differ(l.Topic, "%s cannot be rolled back, so any updates from offset %d on may be "+
				"applied twice", l, l.end)
		}
	}
	return nil
}

// isTrimmed reports whether the next input of a task has been deleted, and is not written again.
func (c *comparison) isTrimmed(t *commit) bool {
	return slices.ContainsFunc(t.inputs, func(in input) bool {
		if in.position >= c.topics[in.Topic].start(in.Partition) {
			return false
		}
		return !c.isRepartition(in.Topic) || in.position < c.writesTo(in.Topic).committed[in.Partition]
	})
}

// chooseCommit returns the stores to the task's commit, or else moves the task to the latest commit
// that all of its changelogs have in full. If both are impossible, it changes nothing.
func (c *comparison) chooseCommit(t *commit) (confidence, error) {
	stores, level, err := c.rollBack(t.stores)
	if level != impossible {
		t.stores = stores
	}
	undone := slices.ContainsFunc(stores, func(l changelog) bool { return len(l.undo) > 0 })
	unrepeatable := undone && c.isTrimmed(t)
	if err != nil || (level == certain && !unrepeatable) {
		return level, err
	}
	checkpoint, stores, err := c.latestCheckpoint(t)
	if err != nil || stores == nil {
		return level, err
	}
	stores, other, err := c.rollBack(stores)
	better := other > level || (other == level && unrepeatable)
	if err != nil || !better {
		return level, err
	}
	t.stores = stores
	t.moved = true
	for i := range t.inputs {
		t.inputs[i].position = checkpoint.Positions[i]
		t.inputs[i].metadata = checkpoint.Metadata
	}
	return other, nil
}

// latestCheckpoint also returns the changelogs' ends at that commit, or nil if there is none.
func (c *comparison) latestCheckpoint(t *commit) (latest Checkpoint, stores []changelog, _ error) {
	var headers []string
	ends := make([]map[string]int64, len(t.stores)) // by header
	for i, l := range t.stores {
		records, err := c.readCheckpoints(l.TopicPartition)
		if err != nil {
			return latest, nil, err
		}
		ends[i] = map[string]int64{}
		for _, r := range records {
			headers = append(headers, r.Metadata)
			ends[i][r.Metadata] = r.Offset
		}
	}
	identity := t.identity()
	var highest int64
	for _, header := range headers {
		checkpoint, ok := decodeCheckpoint([]byte(header))
		fits := len(checkpoint.Stores) == len(t.stores) && len(checkpoint.Positions) == len(t.inputs)
		if !ok || !fits || checkpoint.Identity != identity {
			continue
		}
		var candidate []changelog
		var sum int64 // it grows with each commit
		for i, mark := range checkpoint.Stores {
			l := changelog{TopicPartition: t.stores[i].TopicPartition, id: t.stores[i].id}
			end, present := ends[i][header]
			l.end = cmp.Or(end, mark.Before)
			log := c.topics[l.Topic]
			survived := l.end <= min(log.shared(l.id, l.Partition), log.restoredEnd(l.Partition))
			if present == mark.Written && survived {
				candidate = append(candidate, l)
				sum += l.end
			}
		}
		if len(candidate) == len(t.stores) && sum > highest {
			latest, stores = checkpoint, candidate
			highest = sum
		}
	}
	return latest, stores, nil
}

// identity returns the identity of the checkpoints whose positions are in the commit's topics.
func (t *commit) identity() uint32 {
	var ids [][16]byte
	for _, in := range t.inputs {
		ids = append(ids, in.id)
	}
	return IdentityOf(ids, t.sub.Stores)
}

// readCheckpoints returns the last checkpoints of a changelog, each as the metadata of the offset
// after its record.
func (c *comparison) readCheckpoints(p gateway.TopicPartition) (all []gateway.Offset, err error) {
	err = manifest.Scan(c.Gateway, c.rangeFrom(p, 0), func(r gateway.Record) bool {
		if header := checkpointOf(r); header != nil {
			all = append(all, gateway.Offset{Offset: r.Offset + 1, Metadata: string(header)})
		}
		all = all[max(len(all)-checkpointsMax, 0):]
		return true
	})
	return all, err
}

// rangeFrom returns the existing offsets of a partition that are at least start.
func (c *comparison) rangeFrom(p gateway.TopicPartition, start int64) []gateway.Range {
	t := c.topics[p.Topic]
	start = max(start, t.start(p.Partition))
	return []gateway.Range{{TopicPartition: p, Start: start, End: t.end(p.Partition)}}
}
