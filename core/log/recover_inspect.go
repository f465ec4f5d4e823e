package log

import (
	"odradek/core/env"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/textfile"
	"odradek/core/task"
)

// Recovery checks an idle log against its State using only its topic ID and its file sizes. It
// reads those for all directories concurrently, which matters most with a cold page cache.

const (
	// inspectedPerCall is the number of directories in one call of Inspect.
	inspectedPerCall = 64
	// inspectionsMax limits the concurrent calls.
	inspectionsMax = 32
)

// inspector is implemented by a disk that can read directories on other threads, as diskio's does.
type inspector interface {
	// Inspect returns the entries of each directory, and the contents of the small file with the given
	// name in it. A directory's entries are nil if its listing or that file could not be read.
	Inspect(t *task.Task, dirs []string, file string) (entries [][]env.Entry, contents [][]byte)
}

// inspection is the listing and the partition.metadata of a directory.
type inspection struct {
	listing  files
	metadata []byte
}

// inspect reads the listing and partition.metadata of each partition directory among entries. It
// omits a directory that cannot be read; the caller then reads it again and handles the error.
func (r *recovery) inspect(entries []env.Entry) map[string]inspection {
	var dirs []string
	for _, entry := range entries {
		if _, _, ok := filename.ParseDir(entry.Name); ok && entry.Dir {
			dirs = append(dirs, entry.Name)
		}
	}
	disk, ok := r.disk.(inspector)
	perCall := inspectedPerCall
	if !ok {
		disk, perCall = plainInspector{r.disk}, 2
	}
	found := make(map[string]inspection, len(dirs))
	calls := (len(dirs) + perCall - 1) / perCall
	width := min(inspectionsMax, 2*r.concurrentLogs())
	task.Each(r.task, "inspect directories", calls, width, func(t *task.Task, call int) {
		part := dirs[call*perCall : min((call+1)*perCall, len(dirs))]
		listings, contents := disk.Inspect(t, part, filename.PartitionMetadata)
		for i, dir := range part {
			if listings[i] != nil {
				found[dir] = inspection{listings[i], contents[i]}
			}
		}
	})
	return found
}

// plainInspector implements inspector with the methods of any disk.
type plainInspector struct{ env.Disk }

// Inspect implements inspector.
func (d plainInspector) Inspect(
	t *task.Task, dirs []string, file string,
) ([][]env.Entry, [][]byte) {
	entries, contents := make([][]env.Entry, len(dirs)), make([][]byte, len(dirs))
	for i, dir := range dirs {
		text, err := textfile.Read(t, d, dir+"/"+file)
		if err != nil {
			continue
		}
		if listing, err := d.List(dir); err == nil {
			entries[i], contents[i] = listing, text
		}
	}
	return entries, contents
}

// currentFiles returns the listing of a log's directory. It reuses the listing from inspect if
// recovery has not changed the directory since.
func (r *recovery) currentFiles(l *RecoveredLog) (files, error) {
	if l.listing != nil && l.chain == nil {
		return l.listing, nil
	}
	return r.listFiles(l.Dir)
}
