package tail

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"syscall"
	"time"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
	"odradek/netio/wait"
)

const (
	// The scan interval is scanCostFactor times the duration of a scan, within these bounds.
	minScanInterval = 100 * time.Millisecond
	maxScanInterval = 5 * time.Second
	scanCostFactor  = 20
	// Logs that seem unchanged get a plan every maxScanInterval, plus this much for each log.
	fullScanDelay = 4 * time.Millisecond

	// maxOpenFiles bounds the files that stay open so that they can be read after deletion.
	maxOpenFiles = 512
	maxWarnings  = 4 * maxFiles
)

// Options are the settings of a Source.
type Options struct {
	Pattern, Topic        string
	RotatedPaths          []string // patterns of further directories and files with generations
	BatchSize             int
	MaxLineBytes          int
	Encoding              logfile.Encoding
	PartialTimeout        time.Duration // 0 waits indefinitely
	Grouping              logfile.Grouping
	GroupTimeout          time.Duration
	PathKey, PathInHeader bool
}

// Source implements connect.Source. It produces a record for each line of the matching files.
type Source struct {
	Options
	task *connect.Task
	now  func() time.Time

	logs        []*log
	foreign     map[*cursor]bool // offsets outside the pattern, kept in case their files moved into it
	stored      map[key]state
	lastMissing int64
	since       int64 // a new log's generations are read if they were modified after this time

	scanned                bool // a scan has run since the last batch
	nextScan, nextFullScan time.Time
	directories            map[string]*directory
	archiveEnds            map[entry]logfile.Mark
	openFiles, openLimit   int

	warned     map[[2]string]bool
	unreadable map[string]error  // paths without a cursor at which the last scan failed
	failed     map[string]string // the cause that the worker knows for each path

	buffer      []byte
	records     []connect.Record
	locations   []location
	recordBytes int
}

// Open returns a source that continues from the task's offsets. The files need not exist yet.
func Open(task *connect.Task, options Options) (*Source, error) {
	return open(task, options, time.Now)
}

func open(task *connect.Task, options Options, now func() time.Time) (*Source, error) {
	options.Pattern = filepath.Clean(options.Pattern)
	s := &Source{
		Options: options, task: task, now: now, foreign: map[*cursor]bool{}, stored: map[key]state{},
		archiveEnds: map[entry]logfile.Mark{}, warned: map[[2]string]bool{}, failed: map[string]string{},
	}
	_, err := task.Access.Stat(s.baseDirectory())
	if !IsGlob(s.Pattern) {
		_, err = s.stat(s.Pattern)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return nil, err
	}
	s.openLimit = int(min(limit.Cur/4, maxOpenFiles))
	err = s.restore(task.Offsets)
	if s.since == 0 || s.since > now().UnixNano() {
		s.since = now().UnixNano()
	}
	return s, err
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

// Close implements connect.Source.
func (s *Source) Close() error {
	for c := range s.cursors {
		s.release(c)
	}
	return nil
}

// cursors iterates over the cursors of all logs.
func (s *Source) cursors(yield func(*cursor) bool) {
	for _, l := range s.logs {
		for _, c := range l.cursors {
			if !yield(c) {
				return
			}
		}
	}
}

func (s *Source) acquire(c *cursor) (err error) {
	if c.reader == nil {
		if c.reader, err = s.open(c.seen); err == nil {
			s.openFiles++
		}
	}
	return err
}

func (s *Source) release(c *cursor) {
	if c.reader != nil {
		c.reader.Close()
		c.reader, c.unlinked = nil, false
		s.openFiles--
	}
}

// warn logs a message once for each path.
func (s *Source) warn(path, message string, attributes ...any) {
	if len(s.warned) >= maxWarnings {
		clear(s.warned)
	}
	if id := [2]string{path, message}; !s.warned[id] {
		s.warned[id] = true
		s.task.Logger.Warn(message, append([]any{"file", path}, attributes...)...)
	}
}

func partOf(path string) string { return "file " + path }

func (s *Source) collectFailures() {
	for _, l := range s.logs {
		if l.failure != nil {
			s.unreadable[l.origin] = l.failure
		}
	}
	for c := range s.cursors {
		if c.failure != nil {
			s.unreadable[c.path] = c.failure
		} else if c.missing == 0 && c.repeats.doubtful > 0 {
			s.unreadable[c.path] = c.doubtError()
		}
	}
}

// reportFailures reports the files that have failed or recovered since the last call.
func (s *Source) reportFailures() {
	s.collectFailures()
	for path, err := range s.unreadable {
		if s.failed[path] == err.Error() {
			continue
		}
		s.failed[path] = err.Error()
		if errors.Is(err, errDoubtful) {
			s.task.FailPart(partOf(path), err)
			continue
		}
		if inner, ok := errors.AsType[*fs.PathError](err); ok && inner.Path == path {
			err = inner.Err
		}
		remedy := "repair it or move it away"
		if isExhausted(err) {
			remedy = "raise the process's limit (ulimit -n)"
		}
		s.task.FailPart(partOf(path), fmt.Errorf("cannot read %s: %w; %s", path, err, remedy))
	}
	for path := range s.failed {
		if s.unreadable[path] == nil {
			delete(s.failed, path)
			s.task.RecoverPart(partOf(path))
		}
	}
}
