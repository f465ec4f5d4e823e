package tail

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"odradek/connect/file/internal/logfile"
)

// commit applies the plans whose files have not moved meanwhile.
func (s *scan) commit(plans []*plan) {
	if len(plans) == 0 {
		return
	}
	clear(s.listed)
	for _, p := range plans {
		if p.err == nil && !p.isCurrent() {
			p.abort(errReplaced)
		}
		p.abort(s.ctx.Err())
	}
	for s.abortConflicts(plans) {
	}
	for _, p := range plans {
		p.log.stale, p.log.failure = p.err != nil, nil
		if !errors.Is(p.err, errReplaced) && p.err != errPostponed {
			p.log.failure = p.err
		}
		for _, f := range p.files {
			if p.err != nil {
				delete(s.claimed, f.cursor)
			}
		}
	}
	for _, p := range plans {
		if p.err == nil {
			p.apply()
		}
	}
	for _, l := range s.logs {
		l.cursors = slices.DeleteFunc(l.cursors, func(c *cursor) bool { return c.origin != l.origin })
	}
}

// isCurrent reports whether the plan has seen a consistent state of the log's files.
func (p *plan) isCurrent() bool {
	if f := p.live; f != nil && f.probed && f.err == nil && !p.has(f, f.end) {
		if f.previous != nil {
			f.previous.seen.modified = 0 // it can have been rewritten within one tick of the clock
		}
		return false
	}
	if members := p.listMembers(); !slices.Equal(members, p.members) {
		for _, m := range members {
			p.held[m.path] = true
		}
		return false
	}
	for path, id := range p.ids {
		if e, _ := p.stat(path); e.id != id {
			return false
		}
	}
	return true
}

// abortConflicts discards the plans that take a file that may belong to a log without a valid
// plan, and reports whether there were any.
func (s *scan) abortConflicts(plans []*plan) (found bool) {
	valid, reserved := map[string]bool{}, map[string]bool{}
	for _, p := range plans {
		if valid[p.origin] = p.err == nil; p.err != nil {
			for path := range p.ids {
				reserved[path] = true
			}
		}
	}
	for c := range s.cursors {
		if c.missing == 0 && !valid[c.origin] {
			reserved[c.path] = true
		}
	}
	for _, p := range plans {
		if p.err == nil && slices.ContainsFunc(p.files, func(f *file) bool {
			return f.cursor != nil && f.cursor.key != key{path: f.path} && reserved[f.path]
		}) {
			p.abort(errReplaced)
			found = true
		}
	}
	return found
}

// apply moves the cursors. Known files keep their order, new ones follow, and the live one is last.
func (p *plan) apply() {
	l := p.log
	var cursors []*cursor
	for _, c := range l.cursors {
		if c.origin == p.origin && (p.live == nil || c != p.live.cursor) &&
			(p.claimed[c] || p.markMissing(c)) {
			cursors = append(cursors, c)
		}
	}
	for _, f := range p.files {
		if f.cursor != nil {
			if p.assign(f, f.cursor); !f.known || f == p.live {
				cursors = append(cursors, f.cursor)
			}
		}
	}
	var order int64
	for i, c := range cursors {
		order = max(c.order, order+1)
		if c.order = order; c.missing == 0 || i == len(cursors)-1 {
			c.target, c.history = p.target, p.history
		}
		c.copies = ""
		if i == len(cursors)-1 {
			c.copies = p.copies
		}
	}
	l.cursors, l.checked, l.due, l.postponed = cursors, p.start, time.Time{}, time.Time{}
	for _, loss := range p.losses {
		p.task.ReportLoss(partOf(p.origin), loss)
	}
}

// assign makes f the file of c.
func (p *plan) assign(f *file, c *cursor) {
	if p.foreign[c] {
		delete(p.foreign, c)
		p.stored[c.key] = state{} // deletes the old offset
	}
	if c.origin == "" || c.isLive() && f != p.live {
		c.left = p.start
	}
	unchanged := f.previous == c && f.isUnchanged()
	c.key, c.origin, c.base = key{path: f.path}, p.origin, cmp.Or(p.baseInode, c.base)
	c.detached, c.unreported = false, false
	if unchanged {
		c.seen = f.entry
		return
	}
	c.unlinked = p.hasOriginalOpen(f, c)
	if !c.unlinked && (c.seen.id != f.id || f.compressed || c.isBlank()) {
		p.release(c)
	}
	if c.inode, c.failure = f.id.inode, f.err; f.err != nil {
		if c.seen = (entry{}); c.isBlank() {
			c.seen, c.modified, c.hasData = f.entry, f.modified, f.size > 0
		}
		return
	}
	if !f.compressed || f.size != c.archiveSize {
		c.archiveSize = 0
	}
	c.seen, c.modified, c.encoding = f.entry, f.modified, f.encoding
	c.compressed, c.verified, c.incomplete = f.compressed, false, false
	c.learn(f.sample, c.resumeIn(f), p.start)
	c.padded = !f.compressed && c.end.Position < f.size
	c.advance(c.progress)
}

// hasOriginalOpen reports whether f is the archive of a deleted file that c has open. Its writer
// may still have it open too.
func (p *plan) hasOriginalOpen(f *file, c *cursor) bool {
	end, known := p.archiveEnds[f.entry]
	return known && end.Position <= c.end.Position && (c.unlinked || p.byID[c.seen.id] == nil) &&
		p.isOpenAndIntact(c) && !c.reader.Compressed()
}

// resumeIn adjusts the position to f, and returns the known end of the data.
func (c *cursor) resumeIn(f *file) logfile.Mark {
	if f.seek == nil && !f.compressed && f.end.Position < c.sent.Position {
		f.seek = &f.end // the position was in preallocated space
	}
	if f.seek != nil {
		if c.sent != *f.seek && f.seek.Position > 0 {
			c.line = unknownLine
		}
		c.sent, c.end, c.unverified = *f.seek, *f.seek, false
	}
	if f.compressed && (c.unlinked || c.archiveSize > 0 || c.end.Position > f.end.Position) {
		return c.end
	}
	return f.end
}
