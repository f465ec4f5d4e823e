package tail

import (
	"io"
	"slices"
	"time"

	"odradek/connect/file/internal/logfile"
)

// decide completes plans. Logs can share candidates, so each step runs for all plans before the
// next, whose evidence is weaker.
func decide(plans ...*plan) {
	for _, step := range []func(*plan){
		matchBy((*plan).isUntouched),
		(*plan).findCopies,
		(*plan).findBackups,
		matchBy((*plan).isSameGeneration),
		matchBy((*plan).isContinuation),
		matchBy((*plan).isReplacement),
		matchBy((*plan).isFullCopy),
		(*plan).matchStrays,
		matchBy((*plan).isShortCopy),
		(*plan).matchOlderVersion,
		matchBy((*plan).isEdited),
		(*plan).adopt,
		(*plan).doubtGenerations,
		(*plan).listCopies,
	} {
		for _, p := range plans {
			if p.err == nil {
				step(p)
			}
		}
	}
}

// matchBy returns a step that gives each lost cursor the oldest free file that passes a test.
func matchBy(test func(*plan, *file, *cursor) bool) func(*plan) {
	return func(p *plan) {
		for _, c := range p.lost() {
			for _, f := range p.files {
				if f.cursor == nil && p.isFree(f) && (!c.unverified || f.path == c.path) && test(p, f, c) {
					p.claim(f, c)
					break
				}
			}
		}
	}
}

// lost returns the cursors that had content at the last scan, and have no file in the plan yet.
func (p *plan) lost() (lost []*cursor) {
	for _, c := range p.log.cursors {
		if c.missing == 0 && !p.claimed[c] && !c.isBlank() {
			lost = append(lost, c)
		}
	}
	return lost
}

func (p *plan) isFree(f *file) bool { return p.owners[f.id] == "" && f.copyOf == nil }

func (p *plan) claim(f *file, c *cursor) {
	f.cursor, p.claimed[c], p.owners[f.id] = c, true, f.path
	f.known = c.origin == p.origin
	if f.known && c.isLive() && f != p.live {
		p.rotatedTo = f
	}
	if f.known && f != p.live && f.member {
		p.trustScheme(f.path)
	}
}

// isRecent reports whether f can be a copy of c's file. Some tools round the time down.
func isRecent(f *file, c *cursor) bool { return f.modified >= c.modified-int64(2*time.Second) }

// isUntouched finds a file that was at most renamed, or for which an operator has set an offset.
func (p *plan) isUntouched(f *file, c *cursor) bool {
	if c.unverified {
		p.verify(f, c)
		return true
	}
	return f.previous == c && (f.isUnchanged() || f.modified == c.modified && p.holds(f, c))
}

// verify gives an operator's position its checksum.
func (p *plan) verify(f *file, c *cursor) {
	p.probe(f)
	p.test(f, func(r *logfile.Reader) (bool, error) {
		mark, err := r.MarkAt(p.ctx, c.sent.Position)
		if f.seek = &mark; err == io.EOF {
			p.warn(f.path, "the stored position is after the end of the file; reading from its start")
			return true, nil
		}
		last, _ := r.Read(p.ctx, make([]byte, 1), max(mark.Position-1, 0)) // only for the warning
		if mark.Position > 0 && len(last) > 0 && last[0] > '\r' {
			p.warn(f.path, "the stored position is within a line; it must count bytes, not characters")
		}
		return true, err
	})
}

// isSameGeneration finds the archive of a generation. It precedes isContinuation, since a live file
// that had only a header would fit that archive as well.
func (p *plan) isSameGeneration(f *file, c *cursor) bool {
	return !c.isLive() && c.archiveSize == 0 && f.certain && isRecent(f, c) &&
		(f.previous == nil || f.previous == c || f.Archive) && p.holds(f, c) && p.trueEnd(f) == c.end
}

// isContinuation finds the file that was live. If several begin alike, it is the oldest new one
// even if another has its inode: copytruncate keeps the inode, and compression frees it for reuse.
func (p *plan) isContinuation(f *file, c *cursor) bool {
	return c.isLive() && (f.previous == c || (f.certain || p.isProbable(f)) && !f.Temporary &&
		p.isNew(f)) && p.holds(f, c)
}

// isReplacement finds a new inode with the old content, as after rsync or a restore.
func (p *plan) isReplacement(f *file, c *cursor) bool {
	return f.path == c.path && !p.isAfterLive(f) && p.holds(f, c)
}

// isFullCopy finds the content under any name that is related to the log.
func (p *plan) isFullCopy(f *file, c *cursor) bool {
	if f == p.live {
		return (f.hasInodeOf(c) || f.modified <= c.modified) && !p.isAfterLive(f) && p.holds(f, c)
	}
	if p.isListed(f) && p.trueEnd(f) == c.end {
		return p.holds(f, c)
	}
	return isRecent(f, c) && (f.previous == c || !p.isAfterLive(f)) && p.holds(f, c) &&
		(c.archiveSize == 0 || p.trueEnd(f) == c.end)
}

// isAfterLive reports whether f was started after the file that was live at the last scan.
func (p *plan) isAfterLive(f *file) bool {
	return p.rotatedTo != nil && f != p.live &&
		slices.Index(p.files, f) > slices.Index(p.files, p.rotatedTo) && f.modified > p.rotatedTo.modified
}

// isShortCopy finds a copy that lacks the last lines, because they were written between the copy
// and the truncation or deletion of the original.
func (p *plan) isShortCopy(f *file, c *cursor) bool {
	const lastWrite = int64(50 * time.Millisecond) // follows the copier's last read
	if !f.member || !isRecent(f, c) && f.modified <= p.history ||
		f.modified > c.modified+lastWrite && !(p.isWatched() && (c.isLive() || c.reader != nil)) {
		return false
	}
	return p.probe(f) && c.sharedOpening(f.sample) > 0 && p.resumeInPrefix(f, c)
}

// matchOlderVersion handles a live file that was restored from a backup with its time.
func (p *plan) matchOlderVersion() {
	f := p.live
	for _, c := range p.log.cursors {
		if f == nil || !p.isFree(f) || p.claimed[c] || c.isBlank() || !p.probe(f) ||
			c.sharedOpening(f.sample) <= c.head.Position {
			continue
		}
		if f.modified < c.modified && p.resumeInPrefix(f, c) {
			p.warn(f.path, "file was replaced by an older version; not sending its lines again")
			p.claim(f, c)
		} else if (c.missing == 0 || c.detached) && c.path == f.path && f.end.Position < c.sent.Position {
			if p.age(f) < settleTime {
				p.postpone(copyTime) // the rest may still be restored
			}
			if p.err == nil {
				p.warn(f.path, "file was replaced by a shorter one that begins alike; if that is a "+
					"backup, its lines are sent again")
			}
		}
	}
}

// resumeInPrefix reports whether f can be a proper prefix of c's file, and keeps c within it.
func (p *plan) resumeInPrefix(f *file, c *cursor) bool {
	end := p.trueEnd(f)
	if f.err != nil || end.Position >= c.end.Position ||
		end.Position >= c.sent.Position && !p.has(f, c.sent) {
		return false
	}
	if p.isOpenAndIntact(c) && !c.reader.Compressed() {
		if same, _ := c.reader.Has(p.ctx, end); !same || f.compressed {
			return same // the rest is read through the descriptor
		}
	}
	if lacking := c.end.Position - max(end.Position, c.sent.Position); lacking > 0 {
		p.noteLoss("%s lacks the last %d unread bytes of %s; if it was rotated by copytruncate, "+
			"rotate by renaming", f.path, lacking, c.path)
	}
	if f.seek = &end; end.Position > c.sent.Position {
		f.seek = &c.sent
	}
	return true
}

// isEdited finds a file that has changed only after the position, or that cannot be checked now.
func (p *plan) isEdited(f *file, c *cursor) bool {
	if f.path != c.path && !f.hasInodeOf(c) {
		return false
	}
	if !p.probe(f) {
		return f.hasInodeOf(c)
	}
	if c.sent.Position == 0 || !c.padded && p.countNew() > 0 || !c.hasHead(f.sample) ||
		!p.has(f, c.sent) {
		return false
	}
	if !c.padded && c.hasUnread() && !p.has(f, c.end) {
		p.noteLoss("%s was overwritten after byte %d before it was read", c.path, c.sent.Position)
	}
	return true
}
