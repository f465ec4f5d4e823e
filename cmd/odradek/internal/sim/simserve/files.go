package simserve

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/internal/lab"
)

// checkFiles checks that the output files are writable and distinct. It leaves them as they were.
func (o *options) checkFiles() error {
	if o.html == "-" {
		return errors.New("--html requires a file, because stdout has the events")
	}
	paths := map[string]string{"records-file": o.recordsFile}
	for _, flag := range []string{"html", "app-log"} {
		path := o.flags.Lookup(flag).Value.String()
		if path == "" || path == "-" {
			continue
		}
		info, err := os.Lstat(path)
		if err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
			continue // closing it would end its reader's input
		}
		isNew := errors.Is(err, fs.ErrNotExist)
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o666)
		if err != nil {
			return clierr.Wrap("--"+flag, clierr.File(err))
		}
		file.Close()
		if isNew {
			defer os.Remove(path)
		}
		for other, otherPath := range paths {
			if isSameFile(path, otherPath) {
				return fmt.Errorf("--%s would overwrite the file of --%s", flag, other)
			}
		}
		paths[flag] = path
	}
	return nil
}

func isSameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && infoA.Mode().IsRegular() && os.SameFile(infoA, infoB)
}

func writeTimeline(path string, result *lab.Result) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	err = result.WriteTimeline(file)
	return cmp.Or(err, file.Close())
}
