package diskio

import (
	"os"
	"path/filepath"
	"testing"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// The log directory is a symbolic link, and so is the directory of the file.
func TestCheckFilesSeesOtherPrograms(t *testing.T) {
	const text = "records"
	for name, c := range map[string]struct {
		change func(root, file string) error
		// appends is set if the file is written again after the change.
		appends bool
		want    error
	}{
		"untouched": {func(_, _ string) error { return nil }, true, nil},
		"linked":    {func(root, file string) error { return os.Link(file, root+"/b") }, true, nil},
		"directory moved": {func(root, _ string) error { return os.Rename(root, root+".old") },
			false, env.ErrRemoved},
		"removed": {func(_, file string) error { return os.Remove(file) }, true, env.ErrRemoved},
		"replaced": {func(_, file string) error {
			suite.NoError(t, os.Rename(file, file+".old"))
			return os.WriteFile(file, []byte(text), 0o600)
		}, false, env.ErrReplaced},
		"emptied": {func(_, file string) error { return os.Truncate(file, 0) }, false, env.ErrTruncated},
		"emptied and written": {func(_, file string) error { return os.Truncate(file, 0) }, true,
			env.ErrTruncated},
	} {
		root := filepath.Join(t.TempDir(), "data")
		suite.NoError(t, os.Symlink(t.TempDir(), root))
		suite.NoError(t, os.Symlink(t.TempDir(), root+"/orders-0"))
		onDisk(t, root, WayBest, func(tk *task.Task, d *Disk) {
			f := suite.Must(d.Create("orders-0/a"))
			suite.NoError(t, f.WriteAt([]byte(text), 0))
			suite.NoError(t, c.change(root, root+"/orders-0/a"))
			if c.appends {
				suite.NoError(t, f.WriteAt([]byte(text), kafka.Position(f.Size())))
			}
			var result task.Future[error]
			d.CheckFiles([]env.WatchedFile{{Name: f.Name(), File: f, Size: f.Size(), Header: 4}},
				func(found []error) { result.Resolve(found[0], nil) })
			if got := suite.Must(result.Await(tk, kafka.Never, "the check")); got != c.want {
				t.Errorf("%s: found %v, want %v", name, got, c.want)
			}
		})
	}
}
