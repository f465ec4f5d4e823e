package tail

import (
	"path/filepath"
	"time"

	"odradek/connect/file/internal/logfile"
)

// series identifies logs whose names differ only in a date or number. Some writers start such a new
// name instead of rotating.
type series struct{ dir, scheme string }

// archivedLogs returns the paths of logs that were created and compressed between two scans:
// app-2.log, if app-1.log is known and app-2.log.gz is new. The archive need not match the pattern.
func (s *scan) archivedLogs() (paths []string) {
	if !s.full || !IsGlob(s.Pattern) {
		return nil
	}
	known, dirs := map[series]bool{}, map[string]bool{}
	for _, l := range s.logs {
		dir := filepath.Dir(l.origin)
		known[series{dir, logfile.ParseName(l.origin).Scheme()}], dirs[dir] = true, true
	}
	for dir := range dirs {
		d, err := s.list(dir)
		s.noteFailure(dir, err)
		for _, base := range d.names {
			name := logfile.ParseName(base)
			if !name.Archive || name.Temporary || !known[series{dir, name.Scheme()}] {
				continue
			}
			path, archive := filepath.Join(dir, name.Stem), filepath.Join(dir, base)
			if s.matched[path] || s.matched[archive] || s.held[archive] || !s.matchesPattern(path) {
				continue
			}
			if e, err := s.stat(archive); err == nil && e.modified > s.since && s.owners[e.id] == "" {
				paths = append(paths, path)
			}
		}
	}
	return paths
}

// isArchivedLog reports whether f is the archive of another log in this series, which is read as
// that log. It can be among the plan's files by chance, through a reused inode.
func (p *plan) isArchivedLog(f *file) bool {
	path := filepath.Join(filepath.Dir(f.path), filepath.Base(f.Stem))
	inSeries := filepath.Dir(path) == filepath.Dir(p.origin) &&
		f.Scheme() == logfile.ParseName(p.origin).Scheme()
	return f.Archive && !f.member && inSeries && f.modified > p.since && p.matchesPattern(path)
}

// isPastItsDate reports whether c's log has a date in its name, and was seen to be idle for a day.
// Its writer has moved on, so its deletion loses no lines.
func (s *scan) isPastItsDate(l *log, c *cursor) bool {
	observed := s.since
	if !l.checked.IsZero() {
		observed = l.checked.UnixNano()
	}
	return time.Duration(observed-c.modified) > 24*time.Hour && logfile.ParseName(c.path).Stamp() != ""
}
