package objectstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"
	"time"

	"github.com/zeebo/xxh3"

	"odradek/core/env"
)

const (
	lockName, temporaryDirectory = ".lock", ".tmp"
	fileMode, directoryMode      = 0o640, 0o750 // as in the log directories
	// temporaryAgeMax is the age at which a temporary file is taken for that of a crashed writer.
	// Removing the file of a live writer only fails its Put.
	temporaryAgeMax = time.Hour
	// firstSyncBytes is the part of a file whose sync measures the speed of the file system.
	firstSyncBytes = 512 << 10
	// The lock is polled, because a blocking flock cannot be cancelled.
	lockPollMin, lockPollMax = 100 * time.Microsecond, 10 * time.Millisecond
)

func (d *directory) put(ctx context.Context, q env.PutRequest) (env.ObjectVersion, error) {
	if err := d.write(ctx, q); err != nil {
		return "", d.classify(err)
	}
	return versionOf(xxh3.Hash128(q.Data)), nil
}

func (d *directory) write(ctx context.Context, q env.PutRequest) error {
	root, err := d.openRoot()
	if errors.Is(err, fs.ErrNotExist) {
		if q.IfVersion != "" {
			return env.ErrConflict
		}
		if err = os.Mkdir(d.path, directoryMode); err == nil || errors.Is(err, fs.ErrExist) {
			root, err = d.openRoot()
		}
	}
	if err != nil {
		return err
	}
	defer root.Close()
	owned := withOwner(root)
	if _, err := root.Lstat(temporaryDirectory); err != nil {
		if err := d.prepare(owned, temporaryDirectory); err != nil {
			return err
		}
	}
	d.sweep(root)
	temporary := path.Join(temporaryDirectory, rand.Text())
	defer root.Remove(temporary) // fails after the rename
	if err := writeFile(ctx, owned, temporary, q.Data); err != nil {
		return err
	}
	return d.change(ctx, owned, func() (*os.File, error) {
		if err := checkCondition(root, q); err != nil {
			return nil, err
		}
		if err := d.prepare(owned, path.Dir(q.Key)); err != nil {
			return nil, err
		}
		parent, err := root.Open(path.Dir(q.Key))
		if err == nil {
			err = root.Rename(temporary, q.Key)
		}
		return parent, err
	})
}

func (d *directory) delete(ctx context.Context, key string) error {
	root, err := d.openRoot()
	if err != nil {
		return d.classify(ignoreMissing(err))
	}
	defer root.Close()
	d.sweep(root)
	if info, err := root.Lstat(key); err != nil || info.IsDir() {
		return d.classify(ignoreMissing(err))
	}
	return d.classify(ignoreMissing(d.change(ctx, withOwner(root), func() (*os.File, error) {
		parent, err := root.Open(path.Dir(key))
		if err == nil {
			err = root.Remove(key)
		}
		for dir := path.Dir(key); err == nil && dir != "." && root.Remove(dir) == nil; {
			dir = path.Dir(dir) // it was empty
		}
		return parent, err
	})))
}

// change calls apply under the lock. apply returns the directory that it has changed, which change
// syncs after releasing the lock, and closes.
func (d *directory) change(
	ctx context.Context, root ownedRoot, apply func() (*os.File, error),
) error {
	lock, err := acquire(ctx, root)
	if err != nil {
		return err
	}
	parent, err := apply()
	// A child process shares the lock until it has called exec, so closing is not enough.
	_ = syscall.Flock(int(lock.Fd()), syscall.LOCK_UN)
	_ = lock.Close() // nothing was written
	if err != nil {
		_ = parent.Close() // it may be nil
		return err
	}
	if err := syncDirectory(parent, nil); err != nil {
		return fmt.Errorf("%w: %w", env.ErrUnavailable, err)
	}
	return nil
}

func acquire(ctx context.Context, root ownedRoot) (*os.File, error) {
	lock, err := root.OpenFile(lockName, os.O_RDWR|os.O_CREATE, fileMode)
	if err != nil {
		return nil, err
	}
	if err := root.handOver(lockName); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	for wait := lockPollMin; ctx.Err() == nil; wait = min(2*wait, lockPollMax) {
		switch err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err {
		case nil:
			return lock, nil
		case syscall.EWOULDBLOCK, syscall.EINTR:
			time.Sleep(wait)
		default:
			return nil, errors.Join(fmt.Errorf("lock %s: %w", lock.Name(), err), lock.Close())
		}
	}
	return nil, errors.Join(ctx.Err(), lock.Close())
}

func checkCondition(root *os.Root, q env.PutRequest) error {
	if !q.IfAbsent && q.IfVersion == "" {
		return nil
	}
	file, _, err := openObject(root, q.Key)
	if errors.Is(err, fs.ErrNotExist) && !q.IfAbsent {
		return env.ErrConflict
	} else if err != nil {
		return ignoreMissing(err)
	}
	defer file.Close()
	if q.IfAbsent {
		return env.ErrConflict
	}
	hash := xxh3.New()
	if _, err := io.Copy(hash, file); err != nil {
		return err
	}
	if versionOf(hash.Sum128()) != q.IfVersion {
		return env.ErrConflict
	}
	return nil
}

// prepare creates dir if it is missing, and makes its name durable. An empty directory may be one
// whose creator crashed before that.
func (d *directory) prepare(root ownedRoot, dir string) error {
	file, err := root.Open(dir)
	if err == nil {
		_, err = file.Readdirnames(1)
		_ = file.Close() // nothing was written
	}
	if errors.Is(err, fs.ErrNotExist) && dir != "." {
		if err := d.prepare(root, path.Dir(dir)); err != nil {
			return err
		}
		if err := root.Mkdir(dir, directoryMode); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	if err := root.handOver(dir); err != nil {
		return err
	}
	return syncDirectory(os.Open(filepath.Dir(filepath.Join(d.path, dir))))
}

func writeFile(ctx context.Context, root ownedRoot, name string, data []byte) error {
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return err
	}
	if err := root.handOver(name); err != nil {
		return errors.Join(err, file.Close())
	}
	return errors.Join(writeSynced(ctx, file, data), file.Close())
}

// writeSynced writes data in parts, because a sync shows no progress until it ends. The parts grow
// while the file system is fast, so that a segment needs only two syncs there.
func writeSynced(ctx context.Context, file *os.File, data []byte) error {
	for size := firstSyncBytes; ctx.Err() == nil; {
		began := time.Now()
		written, err := file.Write(data[:min(size, len(data))])
		if err == nil {
			err = file.Sync()
		}
		data = data[written:]
		if err != nil || len(data) == 0 {
			return err
		}
		progressOf(ctx).step()
		bytesPerSecond := time.Duration(written) * time.Second / max(time.Since(began), time.Millisecond)
		size = max(int(bytesPerSecond), stepBytes)
	}
	return ctx.Err()
}

// syncDirectory syncs and closes the result of an Open.
func syncDirectory(dir *os.File, err error) error {
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// sweep periodically removes the temporary files of crashed writers. After an error, the next sweep
// tries again.
func (d *directory) sweep(root *os.Root) {
	now, last := time.Now(), d.sweptAt.Load()
	if now.Sub(time.Unix(last, 0)).Abs() < temporaryAgeMax/4 ||
		!d.sweptAt.CompareAndSwap(last, now.Unix()) {
		return
	}
	entries, _ := fs.ReadDir(root.FS(), temporaryDirectory)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && now.Sub(info.ModTime()) > temporaryAgeMax {
			_ = root.Remove(path.Join(temporaryDirectory, entry.Name()))
		}
	}
}
