package tail

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"

	"odradek/connect/file/internal/logfile"
)

// member is a path whose name relates it to a log.
type member struct {
	path    string
	certain bool
}

// collect finds the files that may belong to the log, oldest first.
func (p *plan) collect() {
	// The live file comes first: the generations then have all that was written before its content.
	if p.live = p.add(p.origin); p.live != nil {
		if !p.live.isUnchanged() {
			p.probe(p.live)
		}
		target, err := filepath.EvalSymlinks(p.origin)
		if p.target = target; err != nil {
			p.abort(errReplaced)
		} else if target == p.origin {
			p.target = ""
		}
	}
	p.members = p.listMembers()
	for _, m := range p.members {
		if f := p.add(m.path); f != nil && f != p.live {
			f.member, f.certain = true, f.certain || m.certain
		}
	}
	for _, c := range p.log.cursors {
		if c.missing == 0 && !slices.ContainsFunc(p.files, func(f *file) bool {
			return f.id.inode == c.inode
		}) {
			p.addRenamed(c)
		}
	}
	for _, c := range slices.Backward(p.log.cursors) {
		if c.path != c.origin {
			p.trustScheme(c.path)
			break
		}
	}
	p.sortFiles()
}

// add returns the plan's file for path, or nil if there is none. A file with several names keeps
// the first.
func (p *plan) add(path string) *file {
	if id, added := p.ids[path]; added {
		return p.byID[id]
	}
	e, err := p.stat(path)
	if p.ids[path] = e.id; err != nil {
		if !isAbsent(err) && !isIneligible(err) {
			p.abort(err)
		}
		return nil
	}
	if owner := p.owners[e.id]; owner != "" && owner != path {
		if other, _ := p.stat(owner); other.id != e.id {
			p.abort(errReplaced) // the inode has just been renamed or reused
		}
	}
	if p.byID[e.id] == nil {
		f := &file{entry: e, Name: logfile.ParseName(path)}
		for _, c := range p.log.cursors {
			if c.missing == 0 && c.inode == e.id.inode {
				f.previous = c
			}
		}
		p.byID[e.id], p.files = f, append(p.files, f)
	}
	return p.byID[e.id]
}

// listMembers returns the paths that rotation may have given to the log's files.
func (p *plan) listMembers() (members []member) {
	for _, path := range slices.Compact(slices.Concat(
		[]string{p.origin, p.target, p.oldTarget}, p.skippedTargets())) {
		if path == "" {
			continue
		}
		members = append(members, p.generations(filepath.Dir(path), path)...)
		for _, pattern := range p.RotatedPaths {
			members = append(members, p.configuredGenerations(pattern, path)...)
		}
	}
	for _, c := range p.log.cursors {
		if c.missing == 0 && !c.isLive() {
			members = append(members, member{path: c.path})
			members = append(members, p.generations(filepath.Dir(c.path), logfile.ParseName(c.path).Stem)...)
		}
	}
	return members
}

func (p *plan) generations(dir, original string) []member {
	d, err := p.list(dir)
	p.abort(err)
	return d.byOriginal[filepath.Base(original)]
}

func (p *plan) configuredGenerations(pattern, original string) (members []member) {
	paths, err := p.glob(filepath.Dir(original), pattern)
	p.abort(err)
	for _, path := range paths {
		info, err := p.task.Access.Stat(path)
		switch p.noteFailure(path, err); {
		case err != nil:
		case info.IsDir():
			members = append(members, p.generations(path, original)...)
		case IsGlob(p.Pattern):
			p.warn(pattern, "file.rotated.paths can name only directories if file is a pattern")
		default:
			members = append(members, member{path, true})
		}
	}
	return members
}

// skippedTargets returns the files that a link led to between two scans: 1.log, if it has moved
// from 0.log to 2.log.
func (p *plan) skippedTargets() (paths []string) {
	dir := filepath.Dir(p.target)
	if p.target == p.oldTarget || dir != filepath.Dir(p.oldTarget) {
		return nil
	}
	from, to := logfile.ParseName(p.oldTarget), logfile.ParseName(p.target)
	d, err := p.list(dir)
	p.abort(err)
	for _, name := range slices.Sorted(maps.Keys(d.byOriginal)) {
		if scheme := logfile.ParseName(name).Scheme(); scheme == from.Scheme() && scheme == to.Scheme() &&
			logfile.CompareNames(from.Stem, name) < 0 && logfile.CompareNames(name, to.Stem) < 0 {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	return paths
}

// addRenamed searches c's directories and the pattern for its inode.
func (p *plan) addRenamed(c *cursor) {
	for _, path := range []string{c.path, cmp.Or(p.oldTarget, p.target, c.path)} {
		dir := filepath.Dir(path)
		d, err := p.list(dir)
		if p.abort(err); err != nil || p.searched[dir] {
			continue
		}
		p.searched[dir] = true
		for _, name := range d.names {
			if e, err := p.stat(filepath.Join(dir, name)); err == nil { // most files are unrelated
				p.byInode[e.id.inode] = append(p.byInode[e.id.inode], e)
			}
		}
	}
	for _, e := range p.byInode[c.inode] {
		// The same name means that the directory has moved, and the file is live in a new log.
		if filepath.Base(e.path) != filepath.Base(c.path) {
			p.add(e.path)
		}
	}
}

// addSiblings adds the files that are named like f, a generation with an unusual name.
func (p *plan) addSiblings(f *file) {
	dir, shape := filepath.Dir(f.path), f.Shape()
	d, err := p.list(dir)
	p.abort(err)
	live := logfile.ParseName(cmp.Or(p.target, p.origin))
	// If the log's own name has a number, those of the siblings may stand for other logs.
	unnumbered := live.Scheme() == live.Stem
	// java.util.logging rotates app.0.log to app.1.log.
	shifted := f.Scheme() == live.Scheme()
	for _, name := range d.names {
		if logfile.ParseName(name).Shape() == shape {
			if sibling := p.add(filepath.Join(dir, name)); sibling != nil && sibling != p.live {
				sibling.certain = unnumbered || shifted && logfile.CompareNames(name, f.Stem) < 0
			}
		}
	}
	p.sortFiles()
}

// trustScheme makes the members certain that are named like path, which is a generation.
func (p *plan) trustScheme(path string) {
	scheme := logfile.ParseName(path).Scheme()
	for _, f := range p.files {
		if f.member && !f.certain && f.Scheme() == scheme {
			f.certain = true
		}
	}
}

func (p *plan) sortFiles() {
	p.files = slices.DeleteFunc(p.files, func(f *file) bool { return f == p.live })
	logfile.SortGenerations(p.files, func(f *file) logfile.Generation {
		return logfile.Generation{Name: f.Name, Modified: f.modified}
	})
	if p.live != nil {
		p.files = append(p.files, p.live)
	}
}
