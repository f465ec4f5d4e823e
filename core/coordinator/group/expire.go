package group

import (
	"math"

	"odradek/core/coordinator"
	"odradek/core/kafka"
)

const (
	// expiredMax limits the timers handled per call to Expire. After the broker has been paused, all
	// sessions expire at once, and the limit lets it serve requests between the calls.
	expiredMax = 256
	// groupUnits is the work of one operation on a group, for Options.Pace.
	groupUnits = 16
	// offsetsSeenMax limits the offsets scanned per CleanUp, to a few milliseconds of work.
	offsetsSeenMax = 50_000
	// orphanAgeMs is how old an offset must be before it is deleted for its unknown topic. A new
	// coordinator's metadata may briefly lack a topic that its predecessor knew.
	orphanAgeMs = 60_000
)

// NextDeadline returns the time at which to call Expire, or kafka.Never.
func (c *Coordinator) NextDeadline() kafka.Instant {
	return min(c.timers.Next(), c.offsets.NextAdoption())
}

// Expire handles session and rebalance timeouts or, if none is due, adds missing topic IDs to
// offsets. Its work is bounded: if NextDeadline is still in the past, the caller calls it again
// after applying the records.
func (c *Coordinator) Expire(m coordinator.Moment) coordinator.Decision {
	var d coordinator.Decision
	s, capacity := c.step(m, &d), c.capacity(&d)
	if c.timers.Next() > m.Due() && c.offsets.NextAdoption() <= m.Now {
		c.offsets.Adopt(s.Topics, m, orphanAgeMs, capacity, &d)
		return d
	}
	s.timed = true
	for range expiredMax {
		t := c.timers.Take(m.Due())
		if t == nil {
			break
		}
		if g := c.group(t.Group); g != nil {
			g.Expired(s, t)
			c.recount(t.Group)
		}
		c.options.Pace.Work(groupUnits)
		if capacity.Full() {
			break
		}
	}
	return d
}

// CleanUp deletes expired offsets, offsets of deleted topics and unused groups. Call it every
// offsets.retention.check.interval.ms and, if the decision has More set, again after applying the
// records.
func (c *Coordinator) CleanUp(m coordinator.Moment) coordinator.Decision {
	var d coordinator.Decision
	s, capacity := c.step(m, &d), c.capacity(&d)
	seen := 0
	first := c.cleanUpFrom
	c.cleanUpFrom = ""
	if first == "" {
		c.offsets.DeleteLegacy(capacity, &d)
	}
	if d.More {
		return d
	}
	for id, g := range c.groups.From(first) {
		c.options.Pace.Work(groupUnits)
		if !capacity.Full() && seen < offsetsSeenMax {
			seen += 1 + c.cleanUp(s, capacity, id, g)
		} else {
			d.More = true
		}
		if d.More {
			c.cleanUpFrom = id
			break
		}
	}
	return d
}

// cleanUp deletes a group's expired offsets, and then the group itself if it is idle and has no
// offsets left. It returns the number of offsets scanned.
func (c *Coordinator) cleanUp(
	s *Step, capacity *coordinator.Capacity, id string, g Group,
) (seen int) {
	seen, found := c.removeOrphans(s, capacity, id)
	if found {
		return seen // the next pass expires the other offsets
	}
	allExpired := true
	if c.offsets.Has(id) {
		from, ok := g.Expiry()
		if !ok {
			return seen
		}
		seen, allExpired = c.offsets.Expire(id, from, g.SubscribedTo, s.Settings.Offsets, s.Moment,
			capacity, s.Decision)
	}
	if allExpired && g.Idle() {
		s.Decision.Write(g.Tombstones()...)
	}
	return seen
}

// removeOrphans deletes a group's offsets of topics that no longer exist, which a crash or a
// failover has kept TopicsDeleted from deleting. It returns the number of offsets scanned, and
// whether it found any such offset.
func (c *Coordinator) removeOrphans(s *Step, capacity *coordinator.Capacity, id string) (seen int,
	found bool) {
	var existing kafka.TopicID // the last topic that was found
	for key, value := range c.offsets.Of(id) {
		seen++
		if value.TopicID == existing {
			continue
		}
		c.options.Pace.Work(1)
		if age := s.Wall - value.CommitTimestamp; value.TopicID.IsZero() || max(age, -age) < orphanAgeMs {
			continue
		}
		if _, exists := s.Topics.TopicName(value.TopicID); exists {
			existing = value.TopicID
			continue
		}
		// A tombstone would also discard pending offsets, which may be those of a recreated topic.
		if c.offsets.Unstable(id, key) {
			continue
		}
		if capacity.Full() {
			s.Decision.More = true
			return seen, true
		}
		c.offsets.WriteTombstone(id, key, s.Decision)
		found = true
	}
	return seen, found
}

// Deletion tracks the removal of the offsets of topics that were deleted together. Several can be
// in progress at once.
type Deletion struct {
	// Topics are the names of the deleted topics.
	Topics []string
	// Waits is set if a tombstone has to wait for the end of a transaction.
	Waits bool
	// topic and next are the index in Topics and the group ID at which to resume.
	topic int
	next  string
}

// TopicsDeleted deletes the offsets of deleted topics. If the decision has More set, call it again
// with the same Deletion after applying the records. If the write fails or Waits is set, restart
// later with a new Deletion.
func (c *Coordinator) TopicsDeleted(m coordinator.Moment, deleted *Deletion) coordinator.Decision {
	var d coordinator.Decision
	s, capacity := c.step(m, &d), c.capacity(&d)
	for ; deleted.topic < len(deleted.Topics); deleted.topic++ {
		name := deleted.Topics[deleted.topic]
		currentID, _ := s.Topics.TopicID(name)
		for id := range c.offsets.GroupsOf(name, deleted.next) {
			c.offsets.TopicDeleted(id, name, currentID, capacity, &d)
			if d.More {
				deleted.next = id
				return d
			}
			if c.offsets.DeletionWaits(id, name, currentID) {
				deleted.Waits = true
			}
			c.options.Pace.Work(1)
		}
		deleted.next = ""
		c.options.Pace.Work(1)
	}
	return d
}

// capacity returns a Capacity that limits d to one batch.
func (c *Coordinator) capacity(d *coordinator.Decision) *coordinator.Capacity {
	return coordinator.NewCapacity(d, c.batchBytesMax())
}

func (c *Coordinator) batchBytesMax() int {
	if c.options.BatchBytesMax == nil {
		return math.MaxInt
	}
	return c.options.BatchBytesMax()
}
