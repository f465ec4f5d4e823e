package state

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Files holds the snapshots of [Memory]. Names contain no path separator.
type Files interface {
	// Open opens a file for reading. The error wraps fs.ErrNotExist if the file
	// does not exist.
	Open(name string) (io.ReadCloser, error)
	// Replace sets a file's contents to the output of write. A failure or crash should leave the old
	// or the new contents. Memory detects any other contents, and the store is then restored from
	// scratch.
	Replace(name string, write func(io.Writer) error) error
	// Remove deletes a file if it exists.
	Remove(name string) error
}

// directory implements Files in the operating system's file system.
type directory string

// temporarySuffix marks a file that is being written.
const temporarySuffix = ".tmp"

func (d directory) Open(name string) (io.ReadCloser, error) {
	return os.Open(filepath.Join(string(d), name))
}

// Replace does not sync the directory: if a power failure undoes the rename,
// the previous snapshot is still valid.
func (d directory) Replace(name string, write func(io.Writer) error) error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	path := filepath.Join(string(d), name)
	file, err := os.OpenFile(path+temporarySuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(write(file), file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return os.Rename(file.Name(), path)
}

func (d directory) Remove(name string) error {
	for _, name := range []string{name + temporarySuffix, name} {
		err := os.Remove(filepath.Join(string(d), name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
