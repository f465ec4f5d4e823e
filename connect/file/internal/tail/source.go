package tail

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"odradek/connect"
	"odradek/connect/file/internal/lines"
	"odradek/internal/base/wait"
)

const (
	// The scan interval is scanCostFactor times the duration of a scan, within these bounds.
	minScanInterval = 100 * time.Millisecond
	maxScanInterval = 5 * time.Second
	scanCostFactor  = 20

	maxWarnings = 4 * maxFiles
)

// Options are the settings of a Source.
type Options struct {
	Pattern, Topic        string
	BatchSize             int
	MaxLineBytes          int
	Encoding              lines.Encoding
	PartialTimeout        time.Duration // 0 waits indefinitely
	PathKey, PathInHeader bool
}

// Source implements connect.Source. It produces a record for each line of the matching files.
type Source struct {
	Options
	access connect.Access
	logger *slog.Logger
	now    func() time.Time

	cursors     []*cursor
	stored      map[key]state
	lastMissing int64
	openFiles   int
	scanned     bool // a scan has run since the last batch
	stale       bool // a file was replaced since the last scan
	nextScan    time.Time
	warned      map[[2]string]bool

	buffer    []byte
	records   []connect.Record
	locations []location
}

// location is where a record starts.
type location struct {
	path           string
	line, position int64
}

// Open returns a source that continues from the task's offsets. The files need not exist yet.
func Open(task *connect.Task, options Options) (*Source, error) {
	options.Pattern = filepath.Clean(options.Pattern)
	s := &Source{
		Options: options, access: task.Access, logger: task.Logger, now: time.Now,
		stored: map[key]state{}, warned: map[[2]string]bool{},
	}
	if err := s.checkPattern(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return s, s.restore(task.Offsets)
}

func (s *Source) checkPattern() error {
	if s.isGlob() {
		base, _ := doublestar.SplitPattern(s.Pattern)
		_, err := s.access.Stat(base)
		return err
	}
	e, err := s.stat(s.Pattern)
	if err != nil {
		return err
	}
	file, err := s.open(e)
	if err == nil {
		file.close()
	} else if !errors.Is(err, errReplaced) {
		return fmt.Errorf("cannot read %s: %w", s.Pattern, err)
	}
	return nil
}

// Poll implements connect.Source.
func (s *Source) Poll(ctx context.Context) (connect.Batch, error) {
	for {
		if start := s.now(); !start.Before(s.nextScan) {
			if err := s.scan(ctx); err != nil {
				return connect.Batch{}, err
			}
			interval := scanCostFactor * s.now().Sub(start)
			s.nextScan = s.now().Add(min(max(interval, minScanInterval), maxScanInterval))
		}
		if batch := s.readBatch(ctx); len(batch.Offsets) > 0 {
			return batch, nil
		}
		if !wait.Sleep(ctx, s.nextScan.Sub(s.now())) {
			return connect.Batch{}, ctx.Err()
		}
	}
}

func (s *Source) describe(i int) string {
	l := s.locations[i]
	if l.line == unknownLine {
		return fmt.Sprintf("%s byte %d", l.path, l.position)
	}
	return fmt.Sprintf("%s line %d", l.path, l.line+1)
}

// Close implements connect.Source.
func (s *Source) Close() error {
	for _, c := range s.cursors {
		s.release(c)
	}
	return nil
}

// warn logs a message once for each path.
func (s *Source) warn(path, message string, attributes ...any) {
	if len(s.warned) >= maxWarnings {
		clear(s.warned)
	}
	if id := [2]string{path, message}; !s.warned[id] {
		s.warned[id] = true
		s.logger.Warn(message, append([]any{"file", path}, attributes...)...)
	}
}

// warnUnreadable logs err unless it is nil or routine. One bad file does not stop the others.
func (s *Source) warnUnreadable(path string, err error) {
	for _, routine := range []error{nil, fs.ErrNotExist, errDirectory, errReplaced, context.Canceled} {
		if errors.Is(err, routine) {
			return
		}
	}
	s.warn(path, "skipping a file until it is readable", "error", err)
}
