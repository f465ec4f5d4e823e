package tail

import (
	"bytes"
	"slices"
	"time"
)

const (
	// settleTime is how long a step of a rotation is waited for, at the cost of delaying the log.
	settleTime = 3 * time.Second
	// copyTime is how long a file that may be another log must be unchanged before it no longer
	// counts as a copy in progress.
	copyTime = 30 * time.Second
	// backupTime is how long a copy must be unchanged before no truncation is expected to follow.
	backupTime = 5 * time.Minute
)

// findCopies sets aside the files that repeat the start of another. A rotation that is about to
// truncate or delete the original makes such a file. Only then can the cursor move to it.
func (p *plan) findCopies() {
	genuine := map[string]bool{} // the schemes that have a newer file that is not a copy
	for i, f := range slices.Backward(p.files) {
		if p.isUnpackedToLive(f) {
			p.live.copyOf = f
		}
		if f == p.live || !p.isFree(f) || !p.isRelevant(f) {
			continue
		}
		if !p.isOriginal(f) {
			newest := !genuine[f.Scheme()]
			for j, source := range p.files {
				if j != i && source.copyOf == nil && p.isCopy(f, source, newest && j > i) {
					f.copyOf = source
					break
				}
			}
		}
		if f.copyOf == nil && !f.Temporary && f.end.Position > 0 {
			genuine[f.Scheme()] = true
		}
	}
}

// isUnpackedToLive reports whether the live file is new, and the output of decompressing f, which
// has a cursor. Decompressors give the finished file the archive's time.
func (p *plan) isUnpackedToLive(f *file) bool {
	live := p.live
	if live == nil || live.previous != nil || f.cursor == nil || !f.Archive || f.Stem != live.Stem {
		return false
	}
	return p.startsWith(f, live) &&
		(live.modified == f.modified || p.age(live) < settleTime && p.has(f, live.end))
}

// isOriginal reports whether f is a file of the last scan, and not a copy that reuses its inode.
func (p *plan) isOriginal(f *file) bool {
	c := f.previous
	if c == nil || c.isBlank() {
		return c != nil && c.isLive() && c.reader != nil
	}
	return p.holds(f, c) && (f.compressed == c.isArchive() || f.path == c.path) && !p.isRefreshed(f)
}

// isRefreshed reports whether f is a retired copy that a longer one has overwritten.
func (p *plan) isRefreshed(f *file) bool {
	c := f.previous
	return !c.isLive() && c.line == unknownLine && c.sent == c.end && f.modified != c.modified
}

// isRelevant reports whether f could get a cursor.
func (p *plan) isRelevant(f *file) bool {
	return p.matched[f.path] || f.previous != nil || f.modified > p.history ||
		slices.ContainsFunc(p.lost(), func(c *cursor) bool { return isRecent(f, c) })
}

// isCopy reports whether f is a copy of source. If precedes is set, f is the last generation of its
// scheme before source.
func (p *plan) isCopy(f, source *file, precedes bool) bool {
	derived := f.Archive || f.Temporary
	switch twin := f.Stem == source.Stem; {
	case twin && derived && !source.Archive && !source.Temporary:
		// An archive in progress may be unreadable, and is expensive to compare in full.
		return !p.probe(f) || p.startsWith(source, f) && (f.compressed || p.has(source, f.end))
	case twin && (f.Temporary && !source.Temporary || !p.isFree(source) && !source.Temporary):
	case source != p.live && source.IsBackup() && !f.IsBackup():
		return false // findBackups prefers the generation
	case !precedes && !twin, !twin && f.Scheme() == source.Scheme() && source != p.live:
		return false
	case source.Temporary:
		if !p.probe(source) || source.compressed {
			return false
		}
		if f.Archive && !p.probe(f) {
			return true
		}
	case source == p.live:
		return p.isPrefix(f, source) && !p.beginsAlike(f)
	case twin || !f.certain || !source.certain:
		return false
	}
	return p.isPrefix(f, source)
}

// beginsAlike reports whether f, with which the live file starts, was written independently of it.
func (p *plan) beginsAlike(f *file) bool {
	switch c := p.log.live(); {
	case f.Temporary, p.isListed(f):
		return false
	case !f.certain:
		return p.age(f) >= copyTime
	case f.end.Position == 0:
		return true // it is checked again when it grows
	case len(p.log.cursors) == 0:
		if p.age(f) < settleTime && p.matched[f.path] {
			p.postpone(copyTime)
		}
		return p.age(f) >= settleTime && !p.isBackupOfLive(f)
	default:
		replaced := c == nil || !c.unverified && c.inode != p.live.id.inode
		older := f.compressed || f.modified <= p.live.modified
		return replaced && len(f.sample) < sampleBytes && older && !p.isBackupOfLive(f)
	}
}

func (p *plan) startsWith(source, f *file) bool {
	return p.probe(f) && p.probe(source) &&
		bytes.HasPrefix(source.sample, bytes.TrimRight(f.sample, "\x00"))
}

func (p *plan) isPrefix(f, source *file) bool {
	if source == p.live && p.probe(f) && p.probe(source) && len(f.sample) > len(source.sample) {
		return p.has(source, f.end) && p.has(source, p.trueEnd(f)) // it may have grown since its probe
	}
	return p.startsWith(source, f) && p.has(source, p.trueEnd(f)) && f.err == nil
}

// retire gives a lasting copy a cursor at its end, so that scans need not compare it any more.
func (p *plan) retire(f *file) {
	if !p.matched[f.path] || p.age(f) < backupTime || !p.isListed(f) {
		return
	}
	// Until its lines have been sent, the copy can replace its original.
	end := p.trueEnd(f)
	needed := func(c *cursor) bool {
		return c.hasUnread() && c.sent.Position < end.Position && c.sharedOpening(f.sample) > 0
	}
	twin := f.copyOf != nil && (f.Stem == f.copyOf.Stem || f.copyOf.Temporary)
	if f.err == nil && !twin && !slices.ContainsFunc(p.log.cursors, needed) {
		p.warn(f.path, "not reading a copy of lines that have been sent")
		p.claim(f, &cursor{})
		f.seek = &end
	}
}
