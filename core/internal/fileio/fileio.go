package fileio

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/task"
)

// ReadAll returns the contents of a file. It fails if the file is larger than max bytes.
func ReadAll(t *task.Task, disk env.Disk, name string, max int64) ([]byte, error) {
	file, err := disk.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // closing a file that was only read cannot lose data
	if file.Size() > max {
		return nil, fmt.Errorf("%s has %d bytes, exceeding the limit of %d",
			name, file.Size(), max)
	}
	bytes := make([]byte, file.Size())
	n, err := file.ReadAt(t, bytes, 0)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return bytes[:n], nil
}

// Replace atomically creates or replaces a file. The change is durable after SyncDir.
func Replace(t *task.Task, disk env.Disk, name string, bytes []byte) error {
	return env.ReplaceFile(t, disk, name, name+".tmp", bytes)
}

// OpenOrCreate opens a file, and creates it if it does not exist.
func OpenOrCreate(disk env.Disk, name string) (env.File, error) {
	file, err := disk.Open(name)
	if errors.Is(err, env.ErrNotExist) {
		return disk.Create(name)
	}
	return file, err
}

// RemoveIfExists removes a file. A missing file is not an error.
func RemoveIfExists(disk env.Disk, name string) error {
	if err := disk.Remove(name); err != nil && !errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("remove %s: %w", name, err)
	}
	return nil
}

// RemoveFiles removes all files of a directory.
func RemoveFiles(disk env.Disk, dir string) error {
	entries, err := disk.List(dir)
	for _, entry := range entries {
		err = errors.Join(err, disk.Remove(dir+"/"+entry.Name))
	}
	return err
}

// IsDiskError reports whether an error comes from a failed or full disk, rather than from corrupt
// data.
func IsDiskError(err error) bool {
	return errors.Is(err, env.ErrIO) || errors.Is(err, env.ErrNoSpace)
}
