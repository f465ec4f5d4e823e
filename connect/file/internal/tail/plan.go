package tail

import (
	"errors"
	"slices"
	"strings"
	"time"

	"odradek/connect/file/internal/logfile"
)

var errPostponed = errors.New("waiting for a rotation to finish")

// plan assigns the cursors of a log to files. It changes no cursor until it is applied, so it can
// be discarded if a rotation interferes.
type plan struct {
	*scan
	log               *log
	origin            string
	target, oldTarget string
	history           int64
	copies            string
	newFrom           int64 // generations since the last scan have at least this modification time

	members   []member
	ids       map[string]fileID // of every path examined; zero if it had no file
	byID      map[fileID]*file
	files     []*file // oldest first
	live      *file
	rotatedTo *file // where the live cursor has moved

	losses []error
	err    error
}

func (s *scan) newPlan(l *log) *plan {
	p := &plan{scan: s, log: l, origin: l.origin, ids: map[string]fileID{}, byID: map[fileID]*file{}}
	for _, c := range l.cursors {
		p.oldTarget, p.history = c.target, max(p.history, c.history)
		p.newFrom = max(p.newFrom, c.modified)
		p.copies += c.copies
	}
	if c := l.live(); c != nil {
		p.newFrom = c.modified
	}
	if p.target = p.oldTarget; p.newFrom == 0 {
		p.newFrom = s.since + 1
	}
	p.collect()
	if p.err != nil {
		p.holdMembers()
	}
	return p
}

// abort discards the plan, unless err is nil.
func (p *plan) abort(err error) {
	if err != nil && p.err == nil {
		p.err, p.exhausted = err, p.exhausted || isExhausted(err)
		p.holdMembers()
	}
}

func (p *plan) holdMembers() {
	for path := range p.ids {
		p.held[path] = true
	}
}

// postpone discards the plan, unless the log has already waited for limit.
func (p *plan) postpone(limit time.Duration) {
	if p.log.postponed.IsZero() {
		p.log.postponed = p.start
	}
	if p.start.Sub(p.log.postponed) < limit {
		p.abort(errPostponed)
	}
}

// isNew reports whether f was written since the last scan.
func (p *plan) isNew(f *file) bool {
	return f.modified > p.history && (f.modified >= p.newFrom || p.isAfterLive(f))
}

// countNew counts the new generations that have no cursor.
func (p *plan) countNew() (n int) {
	for _, f := range p.files {
		if f.certain && p.isFree(f) && p.isNew(f) && !p.isListed(f) {
			n++
		}
	}
	return n
}

// adopt gives new cursors to the live file and to the generations that are to be read.
func (p *plan) adopt() {
	rotated := p.inferScheme()
	p.findBackups()
	p.noteGap()
	history, first := p.history, true // first: no older generation has a cursor
	for _, f := range p.files {
		// An old generation gets a new time when it is compressed, but keeps the date in its name.
		old := first && f.Archive && p.rotatedTo != nil && f.Stamp() != "" &&
			f.Stamp() < p.rotatedTo.Stamp()
		isNew := rotated && p.isNew(f) && !old
		switch {
		case f.copyOf != nil:
			p.held[f.path] = true
			p.retire(f)
		case !p.isFree(f):
		case p.isListed(f):
			p.held[f.path] = true
			p.retire(f)
		case p.isWanted(f, isNew):
			if !p.probe(f) && f != p.live && f.previous == nil && p.age(f) < settleTime {
				p.postpone(settleTime) // it may get its permissions or its end in a moment
			}
			p.claim(f, &cursor{})
		case f.Temporary && p.age(f) < copyTime:
			p.held[f.path] = true
		case isNew && !p.matched[f.path] && !f.Temporary && !p.isArchivedLog(f):
			p.noteSkipped(f)
		}
		first = first && f.cursor == nil
		if f.certain && p.owners[f.id] == "" && !f.Temporary && f.modified <= p.start.UnixNano() &&
			(f.copyOf == nil && f.size > 0 && (!f.probed || f.end.Position > 0) || p.age(f) > backupTime) {
			history = max(history, f.modified)
		}
	}
	p.history = history
}

// inferScheme reports whether the log may have been rotated, and learns to which names.
func (p *plan) inferScheme() bool {
	c := p.log.live()
	if c != nil && (c.isBlank() || p.live != nil && p.live.cursor == c) &&
		!slices.ContainsFunc(p.log.cursors, p.hasLostBlank) {
		return false
	}
	guess := p.rotatedTo == nil && len(p.log.cursors) > 0
	if f := p.rotatedTo; f != nil && !f.member {
		p.addSiblings(f)
	}
	for _, f := range p.files {
		if f.member && p.owners[f.id] == "" && (f.previous != nil && f.previous.isBlank() ||
			guess && (p.isProbable(f) || f.certain && f.Archive && p.isNew(f))) {
			p.trustScheme(f.path)
		}
	}
	return true
}

// isProbable reports whether f counts as a generation while the log's scheme is unknown. app.1.log
// does, and app-1.log does not.
func (p *plan) isProbable(f *file) bool {
	_, unowned := p.unowned[f.path]
	return f.member && (unowned || !p.matched[f.path]) &&
		strings.Contains(f.Scheme(), ".#.") && !strings.Contains(f.Scheme(), "#.#") &&
		(p.live == nil || f.modified <= p.live.modified) &&
		!slices.ContainsFunc(p.files, func(o *file) bool { return o.certain && o.cursor != nil })
}

// hasLostBlank reports whether c's file was empty, and may have been filled and rotated since.
func (p *plan) hasLostBlank(c *cursor) bool {
	return c.missing == 0 && c.isBlank() && !slices.ContainsFunc(p.files, func(f *file) bool {
		return f.previous == c && f.modified == c.modified && f.path == c.path
	})
}

func (p *plan) isWanted(f *file, isNew bool) bool {
	switch c := f.previous; {
	case f == p.live:
		return true
	case f.Temporary && (!p.probe(f) || f.compressed):
		return false
	case c != nil && c.isBlank() && (f.member || f.path == c.path || c.reader != nil):
		return true
	}
	repaired := slices.ContainsFunc(p.log.cursors, func(c *cursor) bool {
		return c.missing == 0 && c.sent.Position == 0 && c.hasData && !p.claimed[c] && !c.isLive() &&
			(c.modified == f.modified || logfile.ParseName(c.path).Stem == f.Stem)
	})
	return f.certain && (isNew || repaired || p.matched[f.path] && !f.Temporary)
}
