package diskio

import (
	"bytes"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/task"
)

// inspectedBytesMax limits the size of the file that Inspect reads.
const inspectedBytesMax = 256

// Inspect lists several directories and reads one small file in each, on a worker. A directory's
// entries are nil if the listing or the read failed, or if the file is too large. Call List and
// Open to get the error.
func (d *Disk) Inspect(t *task.Task, dirs []string, file string) ([][]env.Entry, [][]byte) {
	entries, contents := make([][]env.Entry, len(dirs)), make([][]byte, len(dirs))
	if checkName(file) != nil {
		return entries, contents
	}
	// The job returns nil, so an error means that it never started. All entries then stay nil.
	_ = d.directory.onWorker(t, "directories to be read", func(*worker) error {
		for i, dir := range dirs {
			fd, err := d.openDir(dir)
			if err != nil {
				continue
			}
			text, ok := readSmall(fd, file)
			if listing, err := d.listAndClose(fd, dir); err == nil && ok {
				entries[i], contents[i] = listing, text
			}
		}
		return nil
	})
	return entries, contents
}

func readSmall(dir int, name string) (contents []byte, ok bool) {
	fd, err := openConfined(dir, name, unix.O_RDONLY)
	if err != nil {
		return nil, false
	}
	var buffer [inspectedBytesMax + 1]byte
	n, err := unix.Read(fd, buffer[:])
	_ = unix.Close(fd) // opened read-only, so no data can be lost
	if err != nil || n > inspectedBytesMax {
		return nil, false
	}
	return bytes.Clone(buffer[:n]), true
}
