package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"odradek/netio/wait"
)

const (
	// diskChunkBytes is the size of a read or a write through the page cache.
	diskChunkBytes = 1 << 20
	// bytesPerFlush is high enough that bandwidth, not flush latency, limits the rate.
	bytesPerFlush = 16 << 20
	// smallWriteBytes is the size of the writes whose flush latency is measured.
	smallWriteBytes = 4 << 10
)

// writeMode is a way to write a file.
type writeMode struct {
	// flags are additional flags for os.OpenFile.
	flags      int
	writeBytes int
}

var (
	bufferedWrites = writeMode{0, diskChunkBytes}
	// A direct write waits for the disk, so only a large one keeps several disk requests in flight.
	directWrites = writeMode{directFlag, bytesPerFlush}
)

// withFiles creates n temporary files under dir, calls work and deletes them.
func withFiles(dir string, n, flags int, work func([]*os.File) error) (err error) {
	if dir, err = os.MkdirTemp(dir, "disk-"); err != nil {
		return err
	}
	defer syscall.Sync() // completes the deletion before the next measurement
	defer func() { err = cmp.Or(err, os.RemoveAll(dir)) }()
	files := make([]*os.File, n)
	for i := range files {
		path := filepath.Join(dir, fmt.Sprint(i))
		if files[i], err = os.OpenFile(path, os.O_RDWR|os.O_CREATE|flags, 0o666); err != nil {
			return err
		}
		defer files[i].Close()
	}
	return work(files)
}

// supportsDirectIO reports whether the file system of dir accepts O_DIRECT.
func supportsDirectIO(dir string) bool {
	return withFiles(dir, 1, directFlag, func([]*os.File) error { return nil }) == nil
}

// flushRate measures the disk by appending to one file per copy concurrently, for about the given
// time. It returns the rate at which each file was written and flushed, in MiB per second.
func flushRate(ctx context.Context, dir string, copies int, mode writeMode,
	length time.Duration) (rate float64, _ error) {
	// Direct I/O needs an aligned buffer, and a mapping starts at a page boundary.
	data, err := syscall.Mmap(-1, 0, mode.writeBytes, syscall.PROT_READ|syscall.PROT_WRITE,
		syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		return 0, fmt.Errorf("allocate a write buffer: %w", err)
	}
	defer syscall.Munmap(data)
	copy(data, randomBytes(len(data)))
	err = withFiles(dir, copies, mode.flags, func(files []*os.File) error {
		var flushed atomic.Int64
		began := time.Now()
		err := inParallel(copies, func(i int) error {
			for more := true; more; more = ctx.Err() == nil && time.Since(began) < length {
				if err := appendAndFlush(ctx, files[i], data, bytesPerFlush); err != nil {
					return err
				}
				flushed.Add(bytesPerFlush)
			}
			return ctx.Err()
		})
		rate = mibPerSecond(flushed.Load()/int64(copies), time.Since(began))
		return err
	})
	return rate, err
}

// appendAndFlush writes data repeatedly until it has written at least size bytes, and flushes them.
func appendAndFlush(ctx context.Context, file *os.File, data []byte, size int64) error {
	for ; size > 0; size -= int64(len(data)) {
		if _, err := file.Write(data); err != nil || ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}
	}
	return file.Sync()
}

// readRate writes a file, evicts it from the page cache and reads it sequentially. It returns the
// rate of the read in MiB per second.
func readRate(ctx context.Context, dir string, size int64) (rate float64, _ error) {
	data := randomBytes(diskChunkBytes)
	err := withFiles(dir, 1, 0, func(files []*os.File) error {
		file := files[0]
		if err := appendAndFlush(ctx, file, data, size); err != nil {
			return err
		}
		if err := evict(ctx, file.Name()); err != nil {
			return err
		}
		began := time.Now()
		for position := int64(0); ctx.Err() == nil; position += int64(len(data)) {
			if _, err := file.ReadAt(data, position); errors.Is(err, io.EOF) {
				rate = mibPerSecond(position, time.Since(began))
				return nil
			} else if err != nil {
				return err
			}
		}
		return ctx.Err()
	})
	return rate, err
}

// flushLatencies runs concurrent writers, each of which writes and flushes 4 KiB at the given rate,
// or continuously if the disk is slower. It returns the sorted durations of these operations.
func flushLatencies(ctx context.Context, dir string, writers, rate int,
	length time.Duration) ([]time.Duration, error) {
	latencies := make([][]time.Duration, writers)
	err := withFiles(dir, writers, 0, func(files []*os.File) error {
		// Fill the files first. Overwriting allocates no blocks, so a flush writes no metadata. The
		// writes are small so that the page cache does not group the pages into large folios.
		data := randomBytes(smallWriteBytes)
		for _, file := range files {
			if err := appendAndFlush(ctx, file, data, bytesPerFlush); err != nil {
				return err
			}
		}
		return inParallel(writers, func(i int) (err error) {
			latencies[i], err = overwrite(ctx, files[i], data, time.Second/time.Duration(rate), length)
			return err
		})
	})
	return slices.Sorted(slices.Values(slices.Concat(latencies...))), err
}

// overwrite is one writer of flushLatencies. It skips the writes that were due during a slow flush.
func overwrite(ctx context.Context, file *os.File, data []byte,
	interval, length time.Duration) (latencies []time.Duration, _ error) {
	began := time.Now()
	for due := time.Duration(0); due < length; due = time.Since(began).Truncate(interval) + interval {
		if !wait.Sleep(ctx, due-time.Since(began)) {
			return nil, ctx.Err()
		}
		started := time.Now()
		if _, err := file.WriteAt(data, int64(len(latencies)*len(data)%bytesPerFlush)); err != nil {
			return nil, err
		}
		if err := syncData(file); err != nil {
			return nil, err
		}
		latencies = append(latencies, time.Since(started))
	}
	return latencies, nil
}
