package clusterbench

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	diskWriteBytes = 1 << 20
	// writesPerFlush is high enough that bandwidth, not flush latency, limits the rate.
	writesPerFlush = 16
)

// flushRate measures the disk by appending to one file per node concurrently, for about the given
// time. It returns the rate at which each file was written and flushed, in MiB per second.
func flushRate(ctx context.Context, dir string, length time.Duration) (float64, error) {
	dir, err := os.MkdirTemp(dir, "disk-")
	if err != nil {
		return 0, err
	}
	data := randomBytes(diskWriteBytes)
	var flushed atomic.Int64
	began := time.Now()
	err = inParallel(nodeCount, func(i int) error {
		file, err := os.Create(filepath.Join(dir, fmt.Sprint(i)))
		if err != nil {
			return err
		}
		defer file.Close()
		for more := true; more; more = ctx.Err() == nil && time.Since(began) < length {
			for range writesPerFlush {
				if _, err := file.Write(data); err != nil {
					return err
				}
			}
			if err := file.Sync(); err != nil {
				return err
			}
			flushed.Add(writesPerFlush * diskWriteBytes)
		}
		return ctx.Err()
	})
	rate := mibPerSecond(flushed.Load()/nodeCount, time.Since(began))
	defer syscall.Sync() // completes the deletion before the next measurement
	return rate, cmp.Or(err, os.RemoveAll(dir))
}
