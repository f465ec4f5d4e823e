package segment

import (
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
)

// A fetch response keeps its segment files open until the client has read it, which a paused client
// may never do. Such files are called lent. At most half of a pool's files may be lent; any further
// response carries a copy of its records instead.

// loansSuspendedFor is how long no file is lent after the process has run out of descriptors.
const loansSuspendedFor = time.Second

// loanCheckPause is the pause, for each open segment, between two searches for stale loans.
const loanCheckPause = time.Microsecond

// loans tracks the files that are lent to responses.
type loans struct {
	// lent counts the open segments that have Segment.lent set. The flag stays set after the response
	// was sent: mayLend clears such stale flags only when the count reaches its limit.
	lent int
	// orphans are lent files that were closed while pinned, and so still have a descriptor.
	orphans []env.File
	// checkLoansAt is when mayLend may clear stale flags again.
	checkLoansAt, loansSuspendedUntil kafka.Instant
}

// Lend reports whether a response may pin the log file, and if so counts the file as lent.
func (s *Segment) Lend() bool {
	if s.Pool.limit == 0 {
		return true
	}
	f := s.Pool
	now := f.loop.Now()
	if !s.lent {
		if !f.mayLend(now) {
			return false
		}
		s.lent = true
		f.lent++
	}
	s.lentAt = now
	return true
}

func (p *Pool) mayLend(now kafka.Instant) bool {
	if p.lent+len(p.orphans) >= p.limit/2 && now >= p.checkLoansAt {
		p.checkLoansAt = now.Plus(time.Duration(len(p.segments)) * loanCheckPause)
		p.dropOrphans()
		for _, s := range p.segments {
			// Skip a file that was lent in this turn: its response may not have pinned it yet.
			if s.lent && s.lentAt != now && !s.IsPinned(0) {
				s.lent = false
				p.lent--
			}
		}
	}
	return p.lent+len(p.orphans) < p.limit/2 && now >= p.loansSuspendedUntil
}

func (p *Pool) suspendLoans() { p.loansSuspendedUntil = p.loop.Now().Plus(loansSuspendedFor) }

// endLoan clears a segment's lent flag before its log file is closed. A file that is still pinned
// becomes an orphan.
func (p *Pool) endLoan(s *Segment) {
	if !s.lent {
		return
	}
	s.lent = false
	if p.lent--; s.IsPinned(0) {
		p.orphans = append(p.orphans, s.File)
	}
}

func (p *Pool) dropOrphans() {
	p.orphans = slices.DeleteFunc(p.orphans, func(file env.File) bool { return !file.PinnedBehind(0) })
}

// IsPinned reports whether a response has yet to send bytes of the log file after a position.
func (s *Segment) IsPinned(position kafka.Position) bool {
	return s.File != nil && s.File.PinnedBehind(position)
}
