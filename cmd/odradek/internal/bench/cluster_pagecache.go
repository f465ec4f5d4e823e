package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"odradek/netio/wait"
)

const (
	// evictedShareMax is the share of pages that may remain cached after an eviction. The kernel keeps
	// pages that are in use, for example by a socket.
	evictedShareMax = 0.01
	// evictionTimeout limits the retries of an eviction.
	evictionTimeout = time.Second
)

var errNotEvicted = errors.New("cannot evict files from the page cache")

// evict flushes files and removes them from the page cache. It fails if they remain cached.
func evict(ctx context.Context, paths ...string) error {
	retriable := func(err error) bool { return errors.Is(err, errNotEvicted) }
	return wait.Retry(ctx, pollInterval, evictionTimeout, retriable, func() error {
		err := eachFile(paths, func(file *os.File) error { return cmp.Or(file.Sync(), dropPages(file)) })
		if err != nil {
			return err
		}
		share, err := cachedShare(paths...)
		if err == nil && share > evictedShareMax {
			return fmt.Errorf("%w: %.0f%% of their pages remain; set --dir to a directory on a disk, "+
				"not on tmpfs", errNotEvicted, 100*share)
		}
		return err
	})
}

// checkEviction fails if files in dir cannot be evicted, so that a benchmark does not fail only
// after it has written its data.
func checkEviction(ctx context.Context, dir string) error {
	_, err := readRate(ctx, dir, diskChunkBytes)
	return err
}

// cachedShare returns the share of the files' pages that are in the page cache, from 0 to 1.
func cachedShare(paths ...string) (float64, error) {
	var cached, total int
	err := eachFile(paths, func(file *os.File) error {
		fileCached, fileTotal, err := countPages(file)
		cached, total = cached+fileCached, total+fileTotal
		return err
	})
	return float64(cached) / float64(max(total, 1)), err
}

// eachFile opens each file and calls f, until it fails.
func eachFile(paths []string, f func(*os.File) error) error {
	for _, path := range paths {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		if err := cmp.Or(f(file), file.Close()); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}
