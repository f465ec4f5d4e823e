package cli

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
)

// OutputFile is a path, and the flag or argument that gave it, such as "--html". The path may be
// empty.
type OutputFile struct{ Flag, Path string }

// CheckOutputs returns a usage error unless the outputs are writable, and differ from each other
// and from the inputs. It leaves all files as they were, so that a command can call it before its
// work.
func CheckOutputs(inputs []OutputFile, outputs ...OutputFile) error {
	others := slices.Clone(inputs)
	for _, out := range outputs {
		if out.Path == "" {
			continue
		}
		if out.Path == "-" {
			return Usagef("%s requires a file, because stdout is in use", out.Flag)
		}
		if info, err := os.Stat(out.Path); err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
			continue // closing it would end its reader's input
		}
		_, err := os.Lstat(out.Path)
		isNew := errors.Is(err, fs.ErrNotExist)
		file, err := os.OpenFile(out.Path, os.O_WRONLY|os.O_CREATE, 0o666)
		if err != nil {
			return Usagef("%s: %s", out.Flag, FormatWith(FileError(err), ExplainSystem))
		}
		file.Close()
		if isNew {
			defer os.Remove(out.Path)
		}
		for _, other := range others {
			if isSameFile(out.Path, other.Path) {
				return Usagef("%s would overwrite the file of %s", out.Flag, other.Flag)
			}
		}
		others = append(others, out)
	}
	return nil
}

func isSameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && infoA.Mode().IsRegular() && os.SameFile(infoA, infoB)
}

// CreateOutput opens a file write-only, so that writing to a pipe fails once its reader has exited.
func CreateOutput(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		return nil, FileError(err)
	}
	return file, nil
}

// WriteOutput creates a file, calls write and closes the file.
func WriteOutput(path string, write func(io.Writer) error) error {
	file, err := CreateOutput(path)
	if err != nil {
		return err
	}
	err = write(file)
	return cmp.Or(err, file.Close())
}

const seedPlaceholder = "{seed}"

// OutputPerSeed reports whether a path names another file for each seed.
func OutputPerSeed(path string) bool { return strings.Contains(path, seedPlaceholder) }

// OutputForSeed replaces {seed} in a path.
func OutputForSeed(path string, seed uint64) string {
	return strings.ReplaceAll(path, seedPlaceholder, strconv.FormatUint(seed, 10))
}
