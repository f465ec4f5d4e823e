package tail

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/connect/file/internal/logfile"
)

// A copy whose name is not that of a generation becomes a log of its own. Before its first line is
// read, it is therefore compared with the other logs. Two logs can have the same lines, so it is
// skipped only if it also has a backup's name. With weaker evidence it waits for an operator, or
// until it differs.

const (
	// twinTime is how far apart a program may create two logs to which it writes the same lines.
	twinTime = time.Second
	// maxOriginals bounds the files with unrelated names that one file is compared with.
	maxOriginals = 16
)

var errDoubtful = errors.New("may be a copy of")

// repetition is why a file is not read. The zero value allows reading.
type repetition struct {
	original string // the path that has, or had, the same lines
	// doubtful is how many bytes may be repeated, or 0 if the file is known to be a copy.
	doubtful int64
	// lasting is set for a generation, whose doubt no later change removes.
	lasting bool
}

func (c *cursor) needsComparison() bool {
	isNew := c.sent.Position == 0 && c.compared != c.end && !c.approved && !c.repeats.lasting
	return isNew && c.missing == 0 && c.failure == nil && !c.isBlank()
}

// findRepeats compares the files that have not been read yet with the other logs.
func (s *scan) findRepeats() {
	var byHead map[logfile.Mark][]*cursor
	for c := range s.cursors {
		if !c.needsComparison() {
			continue
		}
		if byHead == nil {
			byHead = map[logfile.Mark][]*cursor{}
			for o := range s.cursors {
				byHead[o.head] = append(byHead[o.head], o)
			}
			for _, group := range byHead {
				slices.SortFunc(group, comparePaths)
			}
		}
		switch err := s.compare(c, c.possibleOriginals(byHead[c.head])); {
		case err == nil:
			c.compared = c.end
		case !errors.Is(err, errReplaced):
			c.failure = err
			c.seen.modified = 0 // retry
		}
	}
}

func comparePaths(a, b *cursor) int { return strings.Compare(a.path, b.path) }

// possibleOriginals returns the cursors of a sorted group that begin like c: all that c is named
// after, and the nearest others. Shorter files, which may have grown, do not displace longer ones.
func (c *cursor) possibleOriginals(group []*cursor) (found []*cursor) {
	var longer, shorter int
	center, _ := slices.BinarySearchFunc(group, c, comparePaths)
	for distance := range max(center, len(group)-center) {
		for _, i := range [...]int{center - 1 - distance, center + distance} {
			if i < 0 || i >= len(group) || group[i] == c {
				continue
			}
			o := group[i]
			covers := strings.HasPrefix(o.opening, c.opening)
			switch {
			case !covers && !strings.HasPrefix(c.opening, o.opening):
			case o.origin == c.origin || c.likenessTo(o) != logfile.Unrelated:
				found = append(found, o)
			case covers && longer < maxOriginals:
				longer++
				found = append(found, o)
			case !covers && shorter < maxOriginals:
				shorter++
				found = append(found, o)
			}
		}
	}
	return found
}

func (c *cursor) likenessTo(o *cursor) logfile.Likeness {
	likeness := logfile.LikenessOf(c.path, o.path)
	if o.origin == o.path {
		return likeness
	}
	return max(likeness, logfile.LikenessOf(c.path, o.origin))
}

// compare sets c.repeats, given cursors that begin alike.
func (s *scan) compare(c *cursor, others []*cursor) error {
	f := &file{entry: c.seen, Name: logfile.ParseName(c.path)}
	if len(others) > 0 {
		measure := func(r *logfile.Reader) (bool, error) { return true, s.measure(f, r) }
		if _, err := s.inspect(f.entry, measure); err != nil {
			return err
		}
	}
	events := f.hasEvents()
	var found repetition
	for _, o := range others {
		var r repetition
		var err error
		switch {
		case o.repeats.original == c.path:
		case o.origin == c.origin:
			err = s.continueEdited(c, f, o, events)
		default:
			r, err = s.classify(c, f, o, events)
		}
		if err != nil {
			return err
		}
		if r.original != "" && (found.original == "" || r.doubtful == 0) {
			found = r
		}
	}
	s.setRepeats(c, found)
	return nil
}

// continueEdited skips the lines of o in c's file, if an editor has renamed o's to a backup and
// rewritten the log, as vi and "sed -i.orig" do.
func (s *scan) continueEdited(c *cursor, f *file, o *cursor, events bool) error {
	renamed := c.isLive() && logfile.LikenessOf(o.path, o.origin) == logfile.Backup
	if !renamed || o.compressed || o.end.Position <= c.sent.Position {
		return nil
	}
	// Programs also rotate to names such as .old, and can write the same lines again.
	if !events && !strings.HasSuffix(o.path, "~") && !strings.HasSuffix(o.path, ".orig") {
		return nil
	}
	contains, err := s.inspect(f.entry,
		func(r *logfile.Reader) (bool, error) { return r.Has(s.ctx, o.end) })
	switch {
	case err != nil:
		return err
	case contains && o.end.Position <= c.end.Position:
		c.progress = progress{sent: o.end, line: unknownLine}
	case c.end.Position < o.end.Position && s.age(f) < settleTime:
		return errReplaced // the rest may still be written
	}
	return nil
}

func (c *cursor) isPresent() bool { return c.missing == 0 && c.failure == nil }

// classify compares f, the file of c, with that of o, which begins alike. events is f.hasEvents.
func (s *scan) classify(c *cursor, f *file, o *cursor, events bool) (repetition, error) {
	likeness := c.likenessTo(o)
	if likeness == logfile.Unrelated {
		isOriginal := logfile.LikenessOf(o.path, c.path) != logfile.Unrelated
		if isOriginal || !events || !o.isPresent() {
			return repetition{}, nil
		}
	}
	doubt := repetition{original: o.path, doubtful: min(c.end.Position, o.end.Position)}
	if !o.isPresent() {
		return s.classifySurvivor(c, o, likeness, doubt)
	}
	if o.seen.path == "" {
		return repetition{}, errReplaced // its log has had no plan yet
	}
	var born int64
	contained, err := s.inspect(o.seen, func(r *logfile.Reader) (bool, error) {
		born = birthTime(r.File)
		contained, err := r.Has(s.ctx, c.end)
		if contained || err != nil || r.Compressed() {
			return contained, err
		}
		if intact, _ := r.Has(s.ctx, o.end); !intact {
			return false, errReplaced
		}
		return false, nil
	})
	later := f.born > o.modified || f.born > born+int64(twinTime) ||
		(f.born == 0 && o.sent.Position >= c.end.Position)
	switch {
	case err != nil:
		return repetition{}, err
	case contained && likeness == logfile.Backup:
		return repetition{original: o.path}, nil
	case contained && (likeness == logfile.Derived || later):
		return doubt, nil
	case likeness == logfile.Backup && events: // one of the two was edited
		return doubt, nil
	}
	return repetition{}, nil
}

// classifySurvivor judges a file that is named after one that can no longer be compared.
func (s *scan) classifySurvivor(c, o *cursor, likeness logfile.Likeness, doubt repetition) (
	repetition, error,
) {
	if o.sent.Position == 0 && o.repeats.original == "" {
		return repetition{}, nil
	}
	if o.sent.Position > 0 {
		doubt.doubtful = min(c.end.Position, o.sent.Position)
	}
	if c.end.Position < o.sent.Position || o.sent.Position == 0 {
		return doubt, nil
	}
	continues, err := s.inspect(c.seen,
		func(r *logfile.Reader) (bool, error) { return r.Has(s.ctx, o.sent) })
	if !continues {
		return repetition{}, err
	}
	if likeness != logfile.Backup || o.unlinked || o.missing == 0 {
		return doubt, nil
	}
	// The original was truncated or deleted, so the copy provides its unread lines.
	c.progress = o.progress
	o.unreported = o.unreported && o.end.Position > c.end.Position
	return repetition{}, nil
}

// doubtGenerations stops each new generation that has more than a header in common with another
// file, if nothing shows whether one is a copy.
func (p *plan) doubtGenerations() {
	for _, f := range p.files {
		source := f.resembles
		if source == nil || source.cursor == nil || f.cursor == nil || f.seek != nil {
			continue
		}
		shared := p.trueEnd(f).Position
		second, first := source, f
		if source.known {
			second, first = f, source
		}
		if shared < sampleBytes || second.known || second.seek != nil {
			p.warn(f.path, "reading a generation with which another file starts; if it is a copy, its "+
				"lines are sent again", "other", source.path)
			continue
		}
		second.cursor.repeats = repetition{original: first.path, doubtful: shared, lasting: true}
	}
}

func (s *Source) setRepeats(c *cursor, r repetition) {
	if c.sent.Position > 0 {
		r = repetition{}
	}
	if r.original != "" && r.doubtful == 0 {
		s.warn(c.path, "not reading a copy of another file", "original", r.original)
	}
	c.repeats = r
}

func (c *cursor) doubtError() error {
	origin := ""
	if c.origin != c.path {
		origin = fmt.Sprintf(`,"origin":%q`, c.origin)
	}
	return fmt.Errorf("not reading %s, whose first %d bytes %w %s; move it away, or "+
		"stop the connector and run `odradek connect offsets alter` with "+
		`{"offsets":[{"partition":{"filename":%[1]q},"offset":{"position":N%[5]s}}]}, where N is 0 `+
		"to read all of it, or %[2]d to skip those bytes",
		c.path, c.repeats.doubtful, errDoubtful, c.repeats.original, origin)
}
