package tail

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"

	"odradek/connect/file/internal/logfile"
)

// strays indexes the cursors whose own log has no file for them. Such a file can return, or appear
// in another log, when a directory is mounted, restored or moved.
// Reading also continues if the setting file is changed to the new place.
type strays struct {
	plans   []*plan
	byInode map[uint64][]*cursor
	byRoot  map[string][]*cursor
}

func (s *scan) straysFor(f *file) []*cursor {
	index := s.strays
	if index.byInode == nil {
		index.byInode, index.byRoot = map[uint64][]*cursor{}, map[string][]*cursor{}
		all := slices.Collect(maps.Keys(s.foreign))
		for c := range s.cursors {
			if c.missing != 0 {
				all = append(all, c)
			}
		}
		for _, p := range index.plans {
			all = append(all, p.lost()...)
		}
		// Of several that fit, the one that has seen the most is right.
		slices.SortFunc(all, func(a, b *cursor) int {
			return cmp.Or(cmp.Compare(b.end.Position, a.end.Position), cmp.Compare(a.path, b.path))
		})
		for _, c := range slices.DeleteFunc(all, (*cursor).isBlank) {
			root := logfile.ParseName(c.path).Root()
			index.byInode[c.inode] = append(index.byInode[c.inode], c)
			index.byRoot[root] = append(index.byRoot[root], c)
			if target := logfile.ParseName(c.target).Root(); c.target != "" && target != root {
				index.byRoot[target] = append(index.byRoot[target], c)
			}
		}
	}
	return slices.Concat(index.byRoot[f.Root()], index.byInode[f.id.inode])
}

func (p *plan) matchStrays() {
	for _, f := range p.files {
		if !p.isFree(f) || f != p.live && (!f.certain || len(p.log.cursors) > 0 && !p.isRelevant(f)) {
			continue
		}
		for _, c := range p.straysFor(f) {
			if !p.claimed[c] && !c.unverified && p.mayReturnAs(f, c) && p.holds(f, c) {
				p.claim(f, c)
				break
			}
		}
	}
}

// mayReturnAs reports whether equal content makes f the file of c. It takes more evidence, because
// a new file can begin like one that was deleted.
func (p *plan) mayReturnAs(f *file, c *cursor) bool {
	own := c.origin == p.origin
	switch {
	case own && c.missing == 0:
		return false // the earlier steps have decided
	case f.id.inode == c.inode && (f.path == c.path || c.reader != nil || f.modified == c.modified):
		return true
	case p.foreign[c]:
		e, err := p.stat(c.path)
		return c.missing == 0 && (isAbsent(err) || e.id == f.id)
	case f.modified == c.modified:
		return true
	case own:
		wasUnreadable := slices.ContainsFunc(p.log.cursors, func(o *cursor) bool {
			return o.missing == 0 && o.isBlank() && o.hasData &&
				(o == f.previous || logfile.ParseName(o.path).Stem == f.Stem)
		})
		return c.detached || wasUnreadable ||
			f != p.live && c.path == c.origin && (f.id.inode == c.inode || p.hasJustLeft(c))
	}
	sameName := filepath.Base(f.path) == filepath.Base(c.path)
	return p.hasJustLeft(c) && (c.end.Position >= logfile.MarkBytes ||
		sameName && f.id.inode == c.inode || !sameName && (f.Archive || c.isArchive()))
}

func (p *plan) hasJustLeft(c *cursor) bool {
	return c.missing == 0 || p.start.Sub(c.left) < lingerTime
}
