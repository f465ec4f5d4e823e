package tail

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"odradek/connect/file/internal/logfile"
)

// scan holds the state of one pass that matches cursors to files.
type scan struct {
	*Source
	ctx       context.Context
	start     time.Time
	baseInode uint64 // 0 if the base directory is absent
	full      bool   // every log gets a plan
	exhausted bool   // the process is out of file descriptors

	matched map[string]bool    // the paths that match the pattern
	unowned map[string]entry   // those of them that had no cursor
	byInode map[uint64][]entry // the same, and the files of the searched directories

	listed, searched map[string]bool // directories

	owners  map[fileID]string // the path of each file that has a cursor, or gets one in a plan
	claimed map[*cursor]bool  // the cursors that have a file in a plan
	held    map[string]bool   // paths that must not become new logs in this scan
	strays  *strays
}

func (s *Source) scan(ctx context.Context) error {
	sc := &scan{
		Source: s, ctx: ctx, start: s.now(), matched: map[string]bool{}, unowned: map[string]entry{},
		byInode: map[uint64][]entry{}, listed: map[string]bool{}, searched: map[string]bool{},
		owners: map[fileID]string{}, claimed: map[*cursor]bool{}, held: map[string]bool{},
	}
	s.scanned, s.unreadable = true, map[string]error{}
	s.collectFailures() // those of reads, which this scan may retry
	if err := sc.findMatches(); err != nil {
		return err
	}
	if !sc.start.Before(s.nextFullScan) {
		s.nextFullScan = sc.start.Add(maxScanInterval + time.Duration(len(s.logs))*fullScanDelay)
		sc.full, s.directories = true, map[string]*directory{}
	}
	sc.updateLogs()
	sc.addLogs()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	sc.findRepeats()
	sc.reviewMissing()
	sc.manageDescriptors()
	s.reportFailures()
	s.logs = slices.DeleteFunc(s.logs, func(l *log) bool {
		return len(l.cursors) == 0 && l.postponed.IsZero()
	})
	slices.SortStableFunc(s.logs, compareAge)
	s.reportWaiting()
	return nil
}

// reportWaiting shows whether the source has no file, because its path may be mistyped.
func (s *Source) reportWaiting() {
	if len(s.logs) > 0 || len(s.unreadable) > 0 {
		s.task.ReportWaiting("")
		return
	}
	s.warn(s.Pattern, "no file matches the path yet; waiting for one")
	s.task.ReportWaiting("a file that matches " + s.Pattern + "; check the setting file")
}

// compareAge orders logs oldest first, for writers that start a new name each day.
func compareAge(a, b *log) int {
	if len(a.cursors) == 0 || len(b.cursors) == 0 {
		return len(a.cursors) - len(b.cursors)
	}
	x, y := a.cursors[len(a.cursors)-1], b.cursors[len(b.cursors)-1]
	return cmp.Or(cmp.Compare(x.modified, y.modified), shorterFirst(a.origin, b.origin))
}

// shorterFirst puts the path of a log before those of its generations.
func shorterFirst(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) }

func (s *scan) findMatches() error {
	if info, err := s.task.Access.Stat(s.baseDirectory()); err == nil {
		s.baseInode = newEntry("", info).id.inode
	}
	paths, err := s.glob("", s.Pattern)
	owned, known := map[key]bool{}, map[fileID]entry{}
	for c := range s.cursors {
		if c.missing == 0 {
			owned[c.key], known[c.seen.id] = true, c.seen
		}
	}
	for _, path := range paths {
		if s.matched[path] = true; owned[key{path: path}] {
			continue
		}
		e, err := s.stat(path)
		if s.noteFailure(path, err); err == nil {
			s.unowned[path], s.byInode[e.id.inode] = e, append(s.byInode[e.id.inode], e)
			if owner := known[e.id]; owner.size != e.size || owner.modified != e.modified {
				s.full = true // only a plan shows which log a new file belongs to
			}
		}
	}
	return err
}

func (s *scan) noteFailure(path string, err error) {
	if errors.Is(err, errSpecial) && path != s.Pattern {
		s.warn(path, "skipping a pipe, socket or device")
	} else if err != nil && !isAbsent(err) {
		s.unreadable[path], s.exhausted = err, s.exhausted || isExhausted(err)
	}
}

// updateLogs makes and applies a plan for each known log that has changed.
func (s *scan) updateLogs() {
	var changed []*log
	for _, l := range s.logs {
		for _, c := range l.cursors {
			l.stale = s.hasChanged(l, c) || l.stale
		}
		if _, vacant := s.unowned[l.origin]; s.full || l.stale || vacant {
			changed = append(changed, l)
			continue
		}
		l.checked = s.start
		for _, c := range l.cursors {
			if c.missing == 0 {
				s.owners[c.seen.id] = c.path
			}
		}
	}
	slices.SortFunc(changed, func(a, b *log) int { return shorterFirst(a.origin, b.origin) })
	var plans []*plan
	for _, l := range changed {
		plans = append(plans, s.newPlan(l))
	}
	s.strays = &strays{plans: plans}
	decide(plans...)
	s.commit(plans)
}

// addLogs creates logs for the matching files that belong to no known log.
func (s *scan) addLogs() {
	s.strays = &strays{}
	for _, l := range s.logs {
		s.held[l.origin] = true
	}
	var plans []*plan
	for _, path := range slices.SortedFunc(maps.Keys(s.unowned), shorterFirst) {
		id := s.unowned[path].id
		if s.held[path] || s.owners[id] != "" || s.exhausted {
			continue
		}
		p := s.newPlan(&log{origin: path})
		if p.live == nil || p.live.id != id {
			p.abort(errReplaced)
		}
		decide(p)
		plans, s.logs = append(plans, p), append(s.logs, p.log)
	}
	for _, path := range s.archivedLogs() {
		if !s.held[path] {
			s.held[path] = true
			p := s.newPlan(&log{origin: path})
			decide(p)
			plans, s.logs = append(plans, p), append(s.logs, p.log)
		}
	}
	s.commit(plans)
}

// hasChanged reports whether the file at c's path differs from the last scan.
func (s *scan) hasChanged(l *log, c *cursor) bool {
	var e entry
	if c.missing == 0 {
		e, _ = s.stat(c.path) // the plan handles an error
	}
	if c.reader != nil && (c.unlinked || e.id != c.seen.id) {
		s.followDescriptor(l, c)
	}
	if c.missing == 0 && e == c.seen && c.padded && c.failure == nil {
		// A write through a memory mapping need not change the modification time.
		if filled, _ := s.inspect(e, func(r *logfile.Reader) (bool, error) {
			return r.HasDataAt(s.ctx, c.end.Position)
		}); filled {
			c.seen.modified = 0
		}
	}
	return c.missing == 0 && e != c.seen
}

// followDescriptor finds new data in an open file that has left its path.
func (s *scan) followDescriptor(l *log, c *cursor) {
	if c.reader.Compressed() {
		return
	}
	info, err := c.reader.File.Stat()
	if err != nil || info.Size() == c.end.Position || !s.isOpenAndIntact(c) {
		return
	}
	f := &file{entry: newEntry(c.path, info), Name: logfile.ParseName(c.origin)}
	if c.isBlank() && !c.isLive() || s.measure(f, c.reader) != nil {
		return // an empty generation may have become a copy
	}
	c.learn(f.sample, f.end, s.start)
	c.encoding, l.due = f.encoding, time.Time{}
}

// isOpenAndIntact reports whether c can read on without a path.
func (s *scan) isOpenAndIntact(c *cursor) bool {
	if c.reader == nil || c.reader.Compressed() {
		return c.reader != nil
	}
	intact, _ := c.reader.Has(s.ctx, c.head, c.sent, c.end) // false after an error
	return intact
}

// manageDescriptors keeps files open while they may have lines to lose.
func (s *scan) manageDescriptors() {
	if s.exhausted && s.openFiles > 1 {
		s.openLimit = s.openFiles / 2
	}
	for c := range s.cursors {
		recent := s.start.Sub(c.changed) < lingerTime || s.start.Sub(c.left) < lingerTime
		needed := c.hasUnread() || c.unlinked && recent || !c.compressed && (c.isLive() || recent)
		switch {
		case !needed || s.openFiles > s.openLimit && !c.unlinked && !c.verified:
			s.release(c)
		case c.missing == 0 && c.failure == nil && c.seen.path != "" && s.openFiles < s.openLimit:
			if !c.isBlank() || c.isLive() {
				_ = s.acquire(c) // a read would report the error
			}
		}
	}
}
