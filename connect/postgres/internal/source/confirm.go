package source

import (
	"time"

	"odradek/connect/postgres/internal/source/replication"
)

// A position that was reached without records is confirmed only when the cluster's backup should
// have its offset, or when that would retain much WAL. After a restore of the cluster, the slot of
// an idle source is therefore not ahead of the offset, which proves that no change is missing.
const (
	idleConfirmDelay  = 2 * time.Minute
	idleRetainedBytes = 64 << 20
)

// confirmations holds the committed positions that the slot has not been told, oldest first.
type confirmations struct {
	pending []confirmation
	// hurried is set once the server has asked for a reply, as it does while it waits to shut down.
	// If the brokers are unreachable, nothing commits, and that shutdown can take about a minute.
	hurried bool
}

type confirmation struct {
	lsn replication.LSN
	due time.Time
}

// add queues a committed position. One that follows records is due at once.
func (c *confirmations) add(lsn replication.LSN, idle bool, now time.Time) {
	if idle {
		now = now.Add(idleConfirmDelay)
	} else {
		c.pending = c.pending[:0]
	}
	c.pending = append(c.pending, confirmation{lsn, now})
}

// take removes the positions that are due, and returns the last of them, or 0. confirmed is the
// slot's position.
func (c *confirmations) take(confirmed replication.LSN, now time.Time) (lsn replication.LSN) {
	for len(c.pending) > 0 {
		first, last := c.pending[0], c.pending[len(c.pending)-1]
		if !c.hurried && now.Before(first.due) && last.lsn <= max(confirmed, lsn)+idleRetainedBytes {
			break
		}
		lsn = first.lsn
		c.pending = c.pending[1:]
	}
	c.hurried = c.hurried && lsn == 0
	return lsn
}

// confirmDue advances the slot to the last position that is due.
func (s *source) confirmDue() {
	if lsn := s.confirmations.take(s.confirmed, time.Now()); lsn != 0 && s.stream != nil {
		s.confirm(lsn)
	}
}

func (s *source) confirm(lsn replication.LSN) {
	s.confirmed = lsn
	if s.confirms {
		s.stream.Confirm(lsn)
	}
}
