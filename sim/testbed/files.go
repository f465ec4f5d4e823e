package testbed

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"
)

// disk is the local storage of an instance. File contents are never modified in place.
type disk struct {
	files  map[string][]byte
	backup map[string][]byte // a snapshot of files from an earlier time, or nil
	losses int
}

// Files is a process's access to its instance's files, which are replaced as a whole.
type Files struct{ process *Process }

var errIO = errors.New("simulated I/O error")

// Open opens a file for reading. The error is fs.ErrNotExist if there is none.
func (f Files) Open(name string) (io.ReadCloser, error) {
	data, found := f.process.instance.disk.files[name]
	if !found {
		return nil, fs.ErrNotExist
	}
	if f.fails() {
		return nil, errIO
	}
	return io.NopCloser(bytes.NewReader(data)), nil
}

// Replace atomically sets a file's contents to the output of write.
func (f Files) Replace(name string, write func(io.Writer) error) error {
	var data bytes.Buffer
	if err := write(&data); err != nil {
		return err
	}
	if f.fails() {
		return errIO
	}
	d := &f.process.instance.disk
	if len(d.files) > 0 && (d.backup == nil || f.process.bed.faults.random.OneIn(16)) {
		d.backup = maps.Clone(d.files)
	}
	d.files[name] = data.Bytes()
	return nil
}

// Remove deletes a file if it exists.
func (f Files) Remove(name string) error {
	if f.process.Alive() {
		delete(f.process.instance.disk.files, name)
	}
	return nil
}

func (f Files) fails() bool {
	p := f.process
	return !p.Alive() || p.bed.faults.shouldInject(p.instance, filesError, 40)
}

// harmDisk may lose, roll back or corrupt an instance's files before a restart.
func (f *faults) harmDisk(in *instance) {
	switch d := &in.disk; {
	case f.shouldInject(in, filesLost, 5):
		*d = disk{files: map[string][]byte{}, losses: d.losses + 1}
	case d.backup != nil && f.shouldInject(in, filesStale, 3):
		d.files = maps.Clone(d.backup)
	case len(d.files) > 0 && f.shouldInject(in, filesCorrupt, 3):
		for _, name := range slices.Sorted(maps.Keys(d.files)) {
			data := bytes.Clone(d.files[name])
			if at := f.random.Below(uint64(len(data))); len(data) == 0 || f.random.OneIn(3) {
				data = data[:at]
			} else {
				data[at] ^= 1 << f.random.Below(8)
			}
			if d.files[name] = data; f.random.OneIn(3) {
				break
			}
		}
	}
}
