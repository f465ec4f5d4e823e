package nodefile

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/task"
)

// CorruptSuffix ends the name of the copy that is kept of a corrupt file.
const CorruptSuffix = ".corrupt"

// Read returns up to bytesMax bytes of a file.
func Read(t *task.Task, disk env.Disk, name string, bytesMax int64) ([]byte, error) {
	file, err := disk.Open(name)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", name, err)
	}
	defer file.Close()
	contents := make([]byte, min(file.Size(), bytesMax))
	n, err := file.ReadAt(t, contents, 0)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return contents[:n], nil
}

// File is a file that one shard replaces as a whole.
type File struct {
	disk            env.Disk
	name, temporary string
	// contents are the expected contents, or nil if unknown.
	contents []byte
	// outdated are the contents found at startup. If they differ from the expected contents, Scrub
	// replaces them without reporting corruption. outdated is nil if the contents found were corrupt.
	outdated []byte
	lock     task.Lock
}

// New returns a File that is replaced through a temporary file with the given suffix.
func New(disk env.Disk, name, suffix string) *File {
	return &File{disk: disk, name: name, temporary: name + suffix}
}

// Expect records the contents found at startup and the expected contents. If they differ, Scrub
// rewrites the file, but reports corruption only if found had a flipped bit.
func (f *File) Expect(found, contents []byte) {
	f.contents, f.outdated = contents, found
	if _, status := textsum.Verify(found); status == textsum.Corrected {
		f.outdated = nil
	}
}

// Write replaces the file durably.
func (f *File) Write(t *task.Task, contents []byte) error {
	f.lock.Acquire(t, "a node file")
	defer f.lock.Release()
	f.Expect(nil, nil) // unknown for now: a failed write may leave the old or new contents
	err := f.replace(t, contents)
	if err == nil {
		f.contents = contents
	}
	return err
}

// Remove deletes the file durably.
func (f *File) Remove(t *task.Task) error {
	f.lock.Acquire(t, "a node file")
	defer f.lock.Release()
	f.Expect(nil, nil)
	if err := f.disk.Remove(f.name); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	return f.syncDir(t)
}

// Scrub compares the file with its expected contents, and rewrites it if it differs, is missing or
// cannot be read. It keeps a copy of corrupt contents.
func (f *File) Scrub(t *task.Task) (corrupt bool, err error) {
	f.lock.Acquire(t, "a node file")
	defer f.lock.Release()
	if f.contents == nil {
		return false, nil
	}
	found, err := Read(t, f.disk, f.name, int64(len(f.contents)+len(f.outdated)+env.BlockSize))
	if err != nil && !IsLost(err) || bytes.Equal(found, f.contents) {
		return false, err
	}
	corrupt = len(found) == 0 || !bytes.Equal(found, f.outdated)
	if corrupt && len(found) > 0 {
		if err := env.ReplaceFile(t, f.disk, f.name+CorruptSuffix, f.temporary, found); err != nil {
			return true, err
		}
	}
	return corrupt, f.replace(t, f.contents)
}

// IsLost reports whether an error of Read means that the contents are gone.
func IsLost(err error) bool { return errors.Is(err, env.ErrNotExist) || errors.Is(err, env.ErrIO) }

func (f *File) replace(t *task.Task, contents []byte) error {
	if err := env.ReplaceFile(t, f.disk, f.name, f.temporary, contents); err != nil {
		return err
	}
	return f.syncDir(t)
}

func (f *File) syncDir(t *task.Task) error {
	return f.disk.SyncDir(t, f.name[:max(strings.LastIndexByte(f.name, '/'), 0)])
}
