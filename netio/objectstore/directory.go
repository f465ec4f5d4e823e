package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/zeebo/xxh3"

	"odradek/core/env"
	"odradek/core/metadata/config"
)

// directoryRequestsMax limits the requests in flight, each of which may block a thread.
const directoryRequestsMax = 32

// directory is the backend for a directory, which several processes may share. An object is an
// immutable file named after its key, and its version is a hash of its contents.
//
//	ROOT/KEY            an object
//	ROOT/.lock          locked with flock for every change outside .tmp
//	ROOT/.tmp/RANDOM    an object that is being written
//
// The name of a directory is durable before the directory has entries, so syncing an object's own
// directory makes the object durable.
type directory struct {
	path string // absolute
	// sweptAt is the Unix time of the last removal of old temporary files.
	sweptAt atomic.Int64
}

func openDirectory(path string) (*directory, error) {
	absolute, err := filepath.Abs(path)
	return &directory{path: absolute}, err
}

func (d *directory) close() {}

// openRoot returns fs.ErrNotExist if the store is empty because no Put has created it yet. A
// missing parent or link target is like a missing bucket: a volume may not be mounted.
func (d *directory) openRoot() (*os.Root, error) {
	root, err := os.OpenRoot(d.path + "/") // the slash makes a file fail with ENOTDIR
	if errors.Is(err, fs.ErrNotExist) {
		missing, linkErr := os.Readlink(d.path)
		if linkErr != nil {
			missing = filepath.Dir(d.path)
			if _, statErr := os.Stat(missing); !errors.Is(statErr, fs.ErrNotExist) {
				return nil, err
			}
		}
		return nil, fmt.Errorf("%w: directory %s does not exist; create or mount it, or correct %s",
			env.ErrDenied, missing, config.RemoteStorageURL)
	}
	return root, err
}

func (d *directory) get(ctx context.Context, q env.GetRequest) (object env.Object, _ error) {
	err := d.read(q.Key, func(file *os.File, size int64) (err error) {
		if object.Data, err = objectBuffer(q, size); err != nil {
			return err
		}
		_, err = io.ReadFull(withProgress(ctx, file), object.Data)
		object.Version = versionOf(xxh3.Hash128(object.Data))
		return err
	})
	return object, err
}

func (d *directory) getRange(ctx context.Context, q env.RangeRequest) (env.ObjectRange, error) {
	var part env.ObjectRange
	err := d.read(q.Key, func(file *os.File, size int64) error {
		part = env.ObjectRange{Data: rangeBuffer(q, size), Size: size}
		section := io.NewSectionReader(file, q.Offset, q.Length)
		_, err := io.ReadFull(withProgress(ctx, section), part.Data)
		return err
	})
	return part, err
}

// read calls consume with an object's file, and classifies the error.
func (d *directory) read(key string, consume func(file *os.File, size int64) error) error {
	err := d.readFile(key, consume)
	if errors.Is(err, fs.ErrNotExist) {
		return env.ErrNotExist
	}
	return d.classify(err)
}

func (d *directory) readFile(key string, consume func(file *os.File, size int64) error) error {
	root, err := d.openRoot()
	if err != nil {
		return err
	}
	defer root.Close()
	file, size, err := openObject(root, key)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := consume(file, size); err != nil {
		return err
	}
	// The writer may not have synced the rename yet, and the caller may delete its only other copy.
	err = syncDirectory(root.Open(path.Dir(key)))
	if errors.Is(err, syscall.EROFS) || errors.Is(err, syscall.EINVAL) { // a read-only file system
		return nil
	}
	return err
}

func openObject(root *os.Root, key string) (_ *os.File, size int64, _ error) {
	file, err := root.Open(key)
	if err != nil {
		return nil, 0, err
	}
	info, err := file.Stat()
	if err == nil && info.IsDir() {
		err = fs.ErrNotExist
	}
	if err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	return file, info.Size(), nil
}

func versionOf(hash xxh3.Uint128) env.ObjectVersion {
	return env.ObjectVersion(fmt.Sprintf("%016x%016x", hash.Hi, hash.Lo))
}

// list uses the last key of a page as the token.
func (d *directory) list(ctx context.Context, q env.ListRequest) (page env.ObjectPage, err error) {
	root, err := d.openRoot()
	if err == nil {
		_, err = root.Stat(path.Clean(q.Prefix)) // rejects a symbolic link that leaves the root
		err = errors.Join(err, root.Close())
	}
	if err == nil {
		page.Entries, err = d.walk(ctx, q, nil)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return page, d.classify(err)
	}
	if len(page.Entries) > q.Limit {
		page.Entries, page.Next = page.Entries[:q.Limit], page.Entries[q.Limit-1].Key
	}
	return page, nil
}

// walk appends the entries for q to found, until found has more than q.Limit of them. It skips
// whatever is deleted in the meantime.
func (d *directory) walk(
	ctx context.Context, q env.ListRequest, found []env.ObjectEntry,
) ([]env.ObjectEntry, error) {
	keys, err := d.children(q.Prefix)
	for _, key := range keys {
		if err != nil || len(found) > q.Limit {
			break
		}
		switch isDirectory := strings.HasSuffix(key, "/"); {
		case isDirectory && !q.Shallow && (key > q.Token || strings.HasPrefix(q.Token, key)):
			found, err = d.walk(ctx, env.ListRequest{Prefix: key, Token: q.Token, Limit: q.Limit}, found)
		case key <= q.Token:
		case isDirectory: // a crash can leave one without objects
			var first []env.ObjectEntry
			if first, err = d.walk(ctx, env.ListRequest{Prefix: key}, nil); len(first) > 0 {
				found = append(found, env.ObjectEntry{Key: key})
			}
		default:
			var info fs.FileInfo
			if info, err = os.Lstat(filepath.Join(d.path, key)); err == nil {
				found = append(found, env.ObjectEntry{Key: key, Size: info.Size()})
			}
			err = ignoreMissing(err)
		}
	}
	return found, errors.Join(err, ctx.Err())
}

// children returns the sorted keys of the files and subdirectories in a directory. The latter end
// with a slash. It avoids os.Root, whose ReadDir makes a system call for each entry.
func (d *directory) children(prefix string) (keys []string, _ error) {
	entries, err := os.ReadDir(filepath.Join(d.path, prefix))
	for _, entry := range entries {
		switch name := entry.Name(); {
		case name[0] == '.':
		case entry.IsDir():
			keys = append(keys, prefix+name+"/")
		case entry.Type().IsRegular():
			keys = append(keys, prefix+name)
		}
	}
	slices.Sort(keys)
	return keys, ignoreMissing(err)
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// classifyFile wraps the error of a request that had no effect in one of env.ObjectStore, unless it
// is nil or already wraps one.
func classifyFile(err error) error {
	is := func(targets ...error) bool {
		return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
	}
	switch {
	case err == nil, is(env.ErrConflict, env.ErrDenied, env.ErrTooLarge, env.ErrUnavailable):
		return err
	case is(syscall.ENOSPC, syscall.EDQUOT):
		return fmt.Errorf("%w: %w", errFull, err)
	case is(fs.ErrPermission, syscall.EROFS, syscall.ENOTDIR):
		return fmt.Errorf("%w: %w; set %s to a writable directory on a persistent volume",
			env.ErrDenied, err, config.RemoteStorageURL)
	}
	return fmt.Errorf("%w: %w", env.ErrUnavailable, err)
}
