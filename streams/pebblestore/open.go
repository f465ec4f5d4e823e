package pebblestore

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
)

const (
	// memtableBytesMax bounds the changelog that is replayed after a crash.
	memtableBytesMax = 64 << 20
	bloomBitsPerKey  = 10

	diskRemedy     = "check the disk, free space and permissions of the state directory"
	discardMessage = "discarding a corrupt Pebble database; " +
		"its stores will be restored from their changelogs"
)

// openDatabase opens the latest generation in root, or creates the next one if
// replace is set. Generations are numbered subdirectories.
func (b *backend) openDatabase(root string, replace bool, logger *slog.Logger) (*database, error) {
	entries, err := os.ReadDir(root)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	generations := []int{1}
	for _, entry := range entries {
		if generation, err := strconv.Atoi(entry.Name()); err == nil {
			generations = append(generations, generation)
		}
	}
	dirOf := func(generation int) string { return filepath.Join(root, strconv.Itoa(generation)) }
	latest := slices.Max(generations)
	if replace {
		return b.openGeneration(dirOf(latest+1), logger)
	}
	d, err := b.openGeneration(dirOf(latest), logger)
	if err != nil && !isSystemFailure(err) {
		logger.Warn(discardMessage, "dir", dirOf(latest), "error", err.Error())
		latest++
		d, err = b.openGeneration(dirOf(latest), logger)
	}
	if err != nil {
		return nil, err
	}
	for _, generation := range generations {
		if generation == latest {
			continue
		}
		if err := os.RemoveAll(dirOf(generation)); err != nil {
			logger.Warn("cannot delete a discarded Pebble database; "+diskRemedy, "error", err)
		}
	}
	return d, nil
}

// isSystemFailure distinguishes a full disk, a denied permission and the like from missing or
// malformed files, not all of which Pebble marks as corruption.
func isSystemFailure(err error) bool {
	var errno syscall.Errno
	return errors.As(err, &errno) && !errors.Is(errno, fs.ErrNotExist)
}

func (b *backend) openGeneration(dir string, logger *slog.Logger) (*database, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	d := &database{
		dir: dir, logger: logger, failed: make(chan struct{}),
		memtableBytes: int(min(b.memoryBytes/4, memtableBytesMax)),
	}
	options := &pebble.Options{
		FS:                 b.files,
		Cache:              b.cache, // memtables also count against the cache's size
		DisableWAL:         true,
		FormatMajorVersion: pebble.FormatTableFormatV6,
		MemTableSize:       uint64(d.memtableBytes),
		// Disable Pebble's write stall, which would never end on a full disk. database.apply limits the
		// number of memtables instead.
		MemTableStopWritesThreshold: math.MaxInt16,
		Logger:                      pebbleLogger{logger.With("dir", dir)},
		EventListener: &pebble.EventListener{
			BackgroundError: func(err error) {
				if !errors.Is(err, pebble.ErrCancelledCompaction) {
					d.fail(err)
				}
			},
			DataCorruption: func(info pebble.DataCorruptionInfo) { d.fail(info.Details) },
		},
	}
	options.Levels[0].FilterPolicy = bloom.FilterPolicy(bloomBitsPerKey) // other levels inherit it
	var err error
	d.db, err = pebble.Open(dir, options)
	return d, err
}

type pebbleLogger struct{ logger *slog.Logger }

func (l pebbleLogger) Infof(format string, args ...any) {
	l.logger.Debug("Pebble event", "message", fmt.Sprintf(format, args...))
}

func (l pebbleLogger) Errorf(format string, args ...any) {
	l.logger.Warn("Pebble error", "error", fmt.Sprintf(format, args...))
}

// Fatalf logs the message and exits, because Pebble requires that it not return.
func (l pebbleLogger) Fatalf(format string, args ...any) {
	l.logger.Error("Pebble cannot continue; "+diskRemedy+", and restart the application",
		"error", fmt.Sprintf(format, args...))
	os.Exit(1)
}
