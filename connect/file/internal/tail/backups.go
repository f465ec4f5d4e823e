package tail

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/connect/file/internal/rotation"
)

// A backup is a copy whose original was not truncated, as after cp or logrotate's "copy". Once the
// original is rotated, the backup looks like an earlier generation with the same start. The offsets
// therefore list the copies that a scan has seen, and mayBeBackup judges those that none has.

// copyID identifies a probed file across renames and compression.
func (p *plan) copyID(f *file) string { return fmt.Sprintf("%x:%x,", f.modified, p.trueEnd(f).Sum) }

// isListed reports whether an earlier scan has found f to be a copy.
func (p *plan) isListed(f *file) bool {
	if f == p.live || !strings.Contains(p.copies, fmt.Sprintf("%x:", f.modified)) {
		return false
	}
	return p.probe(f) && strings.Contains(p.copies, p.copyID(f))
}

// listCopies updates p.copies to the files without a cursor whose lines another file provides.
func (p *plan) listCopies() {
	if len(p.files) == 0 {
		return // the directory may return
	}
	var copies strings.Builder
	for _, f := range p.files {
		if f.cursor == nil && (p.isListed(f) || p.isRedundant(f)) {
			copies.WriteString(p.copyID(f))
		}
	}
	p.copies = copies.String()
}

// original returns the file at the end of f's chain of copies.
func (f *file) original() *file {
	for f.copyOf != nil {
		f = f.copyOf
	}
	return f
}

// isRedundant reports whether f is a copy of lines that are certain to be read from another file.
func (p *plan) isRedundant(f *file) bool {
	if f.copyOf == nil || !f.certain || f.Temporary || f.end.Position == 0 {
		return false
	}
	if f.Archive && f.Stem == f.copyOf.Stem && p.age(f) < settleTime {
		return false // it may still grow, and is expensive to compare
	}
	source := f.original()
	return (source.cursor != nil || p.isListed(source)) && p.startsWith(source, f) &&
		p.isPrefix(f, source)
}

// findBackups sets aside the backups whose originals are present. It runs before the cursors move,
// so that none moves to a backup, and again when they have revealed the log's generations.
func (p *plan) findBackups() {
	for _, f := range slices.Backward(p.files) {
		if !p.isUnexplained(f) {
			continue
		}
		for _, source := range p.files {
			if p.isBackup(f, source) {
				f.copyOf = source
				break
			}
		}
	}
}

// isUnexplained reports whether f could get a cursor although no scan has seen it as a generation.
func (p *plan) isUnexplained(f *file) bool {
	if f == p.live || !f.certain || f.Temporary || !p.isFree(f) || !p.isRelevant(f) {
		return false
	}
	if p.isOriginal(f) || !p.probe(f) || f.end.Position == 0 {
		return false
	}
	if p.isListed(f) { // it gets no new cursor
		return slices.ContainsFunc(p.lost(),
			func(c *cursor) bool { return c.sharedOpening(f.sample) > 0 })
	}
	isOwn := func(c *cursor) bool { return p.isSameGeneration(f, c) }
	return f.IsBackup() || !slices.ContainsFunc(p.lost(), isOwn)
}

// isBackup reports whether f is a backup of a rotated file.
func (p *plan) isBackup(f, source *file) bool {
	if source == f || source == p.live || source.copyOf != nil || source.Temporary {
		return false
	}
	followed := source.cursor != nil || p.isOriginal(source)
	named := source.certain || p.isProbable(source)
	if !followed && !(named && p.isRelevant(source)) {
		return false
	}
	if !p.isPrefix(f, source) {
		return false
	}
	if p.isListed(f) || (source.known && p.isUnrotated()) {
		return true
	}
	if !p.mayBeBackup(f, source) {
		f.resembles = source
		return false
	}
	p.warnOfBackup(f, source)
	return true
}

// isUnrotated reports whether the live file is known to be that of the last scan.
func (p *plan) isUnrotated() bool {
	c := p.log.live()
	if c == nil || p.live == nil {
		return false
	}
	return p.live.cursor == c || (p.live.previous == c && p.live.isUnchanged())
}

// mayBeBackup judges f, with which a rotated file starts. It could also be a generation that has
// only a header, or the same lines by chance.
func (p *plan) mayBeBackup(f, source *file) bool {
	if f.Shape() != source.Shape() && (f.IsBackup() || p.isNamedLikeLive(f)) {
		return true
	}
	if !f.hasSeveralLines() || (p.live != nil && p.isPrefix(f, p.live)) {
		return false // each generation may start like this
	}
	shorter := p.trueEnd(f).Position < p.trueEnd(source).Position
	if f.Shape() != source.Shape() {
		return shorter || (!source.IsBackup() && !p.isListed(source))
	}
	// With rotation by rename, a generation is created before the next one, and a backup after it.
	renamed := p.live != nil && p.probe(p.live) && p.live.born >= source.born
	if renamed && !source.compressed && f.predates(source) {
		return false
	}
	return (shorter && f.modified <= source.modified) || p.overlaps(f, source)
}

// overlaps reports whether f was created while source was still the live file. A later generation
// can also precede the last rename of source, but then it has a lower number.
func (p *plan) overlaps(f, source *file) bool {
	wasLive := p.isOriginal(source) && source.previous.isLive()
	between := source.born < f.created() && f.created() < source.renamed
	return wasLive && between && f.Stamp() == "" && rotation.Compare(f.Stem, source.Stem) > 0
}

func (p *plan) isNamedLikeLive(f *file) bool { return p.live != nil && f.Stem == p.live.Stem }

// isBackupOfLive judges f, with which a live file starts that no scan has seen.
func (p *plan) isBackupOfLive(f *file) bool {
	earliest := p.live.born
	if f.compressed {
		earliest += int64(time.Second) // a generation is compressed just after its successor is created
	}
	backup := f.hasSeveralLines() && p.live.born != 0 && f.created() > earliest
	if f.IsBackup() {
		backup = !f.predates(p.live)
	}
	if backup {
		p.warnOfBackup(f, p.live)
	} else {
		f.resembles = p.live
	}
	return backup
}

func (p *plan) warnOfBackup(f, source *file) {
	p.warn(f.path, "not reading a file that looks like a copy", "original", source.path)
}

func (f *file) hasSeveralLines() bool { return bytes.Count(f.sample, []byte{'\n'}) > 1 }

// created estimates when f's content got a file of its own. A backup is often overwritten in place.
func (f *file) created() int64 {
	if f.compressed || f.IsBackup() {
		return f.modified
	}
	return f.born
}

// predates reports whether f is known to be too old to be a copy of a plain file.
func (f *file) predates(source *file) bool { return f.created() != 0 && f.created() < source.born }
