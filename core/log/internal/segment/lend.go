package segment

import (
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
)

// A response keeps the files of its records open until the client has read it, which a paused
// client never does. So responses may hold only half of a pool's files. Any further response
// carries a copy of its records instead.

// loansSuspendedFor is how long no file is lent after the process has run out of descriptors.
const loansSuspendedFor = time.Second

// loans are the files that responses may hold.
type loans struct {
	// lent counts the open segments that are marked as lent. The marks are cleared when needed.
	lent int
	// orphans are lent files that were closed while pinned, and so still have a descriptor.
	orphans []env.File
	// loansCheckedAt is when the marks were last cleared.
	loansCheckedAt, loansSuspendedUntil kafka.Instant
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
	if p.lent+len(p.orphans) >= p.limit/2 && p.loansCheckedAt != now {
		p.loansCheckedAt = now
		p.dropOrphans()
		for _, s := range p.segments {
			// A file that was lent in this turn may be about to be pinned.
			if s.lent && s.lentAt != now && !s.IsPinned(0) {
				s.lent = false
				p.lent--
			}
		}
	}
	return p.lent+len(p.orphans) < p.limit/2 && now >= p.loansSuspendedUntil
}

func (p *Pool) suspendLoans() { p.loansSuspendedUntil = p.loop.Now().Plus(loansSuspendedFor) }

// endLoan is called before a segment's log file is closed.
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
	p.orphans = slices.DeleteFunc(p.orphans, func(file env.File) bool { return !isPinned(file, 0) })
}

// IsPinned reports whether a response has yet to send bytes of the log file after a position.
func (s *Segment) IsPinned(position kafka.Position) bool { return isPinned(s.File, position) }

func isPinned(file env.File, position kafka.Position) bool {
	pinned, ok := file.(env.PinnedFile)
	return ok && pinned.PinnedBehind(position)
}
