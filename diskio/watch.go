package diskio

import (
	"errors"
	"slices"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/env/diskguard"
)

// smallFileBytes is the size up to which a hole may not show in a file's number of blocks.
const smallFileBytes = 1 << 20

// CheckFiles implements env.Disk. It runs on a worker, because a stat call can wait for a
// file server.
func (d *Disk) CheckFiles(files []env.WatchedFile, done func(found []error)) {
	found, open := make([]error, len(files)), make([]*File, len(files))
	for i := range files {
		if f, ok := diskguard.Unwrap(files[i].File).(*File); ok && !f.closed {
			f.hold()
			open[i] = f
		}
	}
	// The workers accept jobs until every Disk is closed.
	d.directory.workers.submit(func(*worker) {
		for i, f := range open {
			found[i] = d.directory.checkFile(&files[i], f)
			if f != nil {
				f.release()
			}
		}
		d.reactor.Post(func() { done(found) })
	})
}

// checkFile checks one file. f is nil if it is not open.
func (d *Directory) checkFile(want *env.WatchedFile, f *File) error {
	var named, held unix.Stat_t
	err := unix.Stat(d.absolutePath+"/"+want.Name, &named)
	switch {
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ENOTDIR):
		return env.ErrRemoved
	case err != nil:
		return nil
	case f == nil && named.Size < want.Size:
		return env.ErrTruncated
	case f == nil, unix.Fstat(f.fd, &held) != nil:
		return nil
	case d.hasStableInodes && !isSameFile(&named, &held):
		return env.ErrReplaced
	case held.Size < want.Size && f.endsBefore(want.Size), f.lostHeader(want, &held):
		return env.ErrTruncated
	}
	return nil
}

func isSameFile(a, b *unix.Stat_t) bool { return a.Dev == b.Dev && a.Ino == b.Ino }

// hasStableInodes reports whether the lock file has the same inode number by name and by
// descriptor. Some FUSE file systems and shared folders invent the numbers.
func hasStableInodes(path string, lock int) bool {
	var named, held unix.Stat_t
	err := errors.Join(unix.Stat(path+"/"+lockName, &named), unix.Fstat(lock, &held))
	return err == nil && isSameFile(&named, &held)
}

// endsBefore confirms a truncation with a read, because a network file system may report an
// outdated size.
func (f *File) endsBefore(size int64) bool {
	n, err := unix.Pread(f.fd, make([]byte, 1), size-1)
	return n == 0 && err == nil
}

// lostHeader reports whether the file starts with zeros, and has not always done so. Otherwise a
// restart would not help. To keep away from the device, it reads only a file that has grown since
// the last check, and that may have a hole.
func (f *File) lostHeader(want *env.WatchedFile, held *unix.Stat_t) bool {
	const blockBytes = 512
	if want.Header == 0 || f.checkedSize.Swap(want.Size) == want.Size {
		return false
	}
	if held.Size > smallFileBytes && held.Blocks*blockBytes >= held.Size {
		f.hadHeader.Store(true)
		return false
	}
	header := make([]byte, want.Header)
	f.checkRead(0, int64(len(header)))
	if n, _ := unix.Pread(f.fd, header, 0); n < len(header) {
		return false // a failed read proves nothing
	}
	hasHeader := slices.Max(header) > 0
	return f.hadHeader.Swap(hasHeader) && !hasHeader
}
