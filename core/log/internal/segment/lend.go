package segment

import (
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
)

// A response keeps the files of its records open until the client has read it, which a paused
// client never does. So responses may hold only half of a home's files. Any further response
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
	if s.Pool.most == 0 {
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

func (f *Pool) mayLend(now kafka.Instant) bool {
	if f.lent+len(f.orphans) >= f.most/2 && f.loansCheckedAt != now {
		f.loansCheckedAt = now
		f.dropOrphans()
		for _, s := range f.segments {
			// A file that was lent in this turn may be about to be pinned.
			if s.lent && s.lentAt != now && !s.IsPinned(0) {
				s.lent = false
				f.lent--
			}
		}
	}
	return f.lent+len(f.orphans) < f.most/2 && now >= f.loansSuspendedUntil
}

func (f *Pool) suspendLoans() { f.loansSuspendedUntil = f.loop.Now().Plus(loansSuspendedFor) }

// endLoan is called before a segment's log file is closed.
func (f *Pool) endLoan(s *Segment) {
	if !s.lent {
		return
	}
	s.lent = false
	if f.lent--; s.IsPinned(0) {
		f.orphans = append(f.orphans, s.File)
	}
}

func (f *Pool) dropOrphans() {
	f.orphans = slices.DeleteFunc(f.orphans, func(file env.File) bool { return !isPinned(file, 0) })
}

// IsPinned reports whether a connection has something to send of the log file, after a position.
func (s *Segment) IsPinned(position kafka.Position) bool { return isPinned(s.File, position) }

func isPinned(file env.File, position kafka.Position) bool {
	pinned, ok := file.(env.PinnedFile)
	return ok && pinned.PinnedBehind(position)
}
