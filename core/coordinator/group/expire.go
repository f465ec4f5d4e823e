package group

import (
	"math"

	"odradek/core/coordinator"
	"odradek/core/kafka"
)

const (
	// expiredMax is the most timers that one Expire looks after: a node that slept finds
	// all sessions over at once, and must answer others in between.
	expiredMax = 256
	// offsetsSeenMax is the most offsets that one CleanUp looks at; it takes some
	// milliseconds.
	offsetsSeenMax = 50_000
)

// NextDeadline is when Expire is to be called next, kafka.Never when nothing is waited
// for.
func (c *Coordinator) NextDeadline() kafka.Instant { return c.timers.Next() }

// Expire decides on what has come due by now: sessions that ended, rebalances whose time
// is up. Its work is bounded: NextDeadline may still be in the past afterwards, and
// Expire is to be called again when the Records were applied.
func (c *Coordinator) Expire(m coordinator.Moment) coordinator.Decision {
	var d coordinator.Decision
	s, room := c.step(m, &d), c.room(&d)
	for range expiredMax {
		t := c.timers.Take(m.Now)
		if t == nil {
			break
		}
		if g := c.group(t.Group); g != nil {
			g.Expired(s, t)
		}
		if room.Full() {
			break
		}
	}
	return d
}

// CleanUp decides on offsets whose retention has passed, and on groups that hold nothing
// any more. It is to be called every offsets.retention.check.interval.ms; when the
// decision says that there is More, once again after its Records were applied.
func (c *Coordinator) CleanUp(m coordinator.Moment) coordinator.Decision {
	var d coordinator.Decision
	s, room := c.step(m, &d), c.room(&d)
	seen := 0
	first := c.cleaning
	c.cleaning = ""
	for id, g := range c.groups.From(first) {
		if !room.Full() && seen < offsetsSeenMax {
			seen += 1 + c.cleanUp(s, room, id, g)
		} else {
			d.More = true
		}
		if d.More {
			c.cleaning = id
			break
		}
	}
	return d
}

// cleanUp decides on one group, and returns how many offsets it has looked at.
func (c *Coordinator) cleanUp(s *Step, room *coordinator.Room, id string, g Group) (seen int) {
	gone := true
	if c.offsets.Has(id) {
		from, ok := g.Expiry()
		if !ok {
			return 0
		}
		seen, gone = c.offsets.Expire(id, from, g.SubscribedTo, s.Settings.Offsets, s.Wall,
			room, s.Decision)
	}
	if gone && g.Idle() {
		s.Decision.Write(g.Tombstones()...)
	}
	return seen
}

// Deletion is topics that were deleted together, and how far a coordinator has come with
// their offsets. Several may be under way at the same time.
type Deletion struct {
	// Topics are their names.
	Topics []string
	// next is the group to go on with.
	next string
}

// TopicsDeleted decides on the offsets of topics that were deleted. When the decision
// says that there is More, it is to be called again with the same deletion after its
// Records were applied. If they could not be, the deletion has to begin anew.
func (c *Coordinator) TopicsDeleted(m coordinator.Moment, deleted *Deletion) coordinator.Decision {
	var d coordinator.Decision
	s, room := c.step(m, &d), c.room(&d)
	for id := range c.offsets.Groups(deleted.next) {
		for _, name := range deleted.Topics {
			now, _ := s.Topics.TopicID(name)
			c.offsets.TopicDeleted(id, name, now, room, &d)
		}
		if d.More {
			deleted.next = id
			break
		}
	}
	return d
}

// room is that of a step which stops when its batch is large enough.
func (c *Coordinator) room(d *coordinator.Decision) *coordinator.Room {
	return coordinator.NewRoom(d, c.batchBytesMax())
}

func (c *Coordinator) batchBytesMax() int {
	if c.options.BatchBytesMax == nil {
		return math.MaxInt
	}
	return c.options.BatchBytesMax()
}
