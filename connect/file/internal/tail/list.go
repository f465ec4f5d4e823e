package tail

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"unicode/utf8"

	"github.com/bmatcuk/doublestar/v4"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
)

// maxFiles bounds the files that a pattern may match.
const maxFiles = 20_000

var (
	errDirectory = errors.New("is a directory; use a pattern such as DIRECTORY/*.log")
	errSpecial   = errors.New("not a regular file; pipes, sockets and devices are not supported")
	errName      = errors.New("the name is not valid UTF-8")
	errReplaced  = errors.New("the file was replaced during a scan")
)

type fileID struct{ device, inode uint64 }

// entry is a regular file as a scan saw it.
type entry struct {
	path     string
	id       fileID
	size     int64
	modified int64 // nanoseconds
}

func newEntry(path string, info fs.FileInfo) entry {
	stat := info.Sys().(*syscall.Stat_t)
	return entry{path, fileID{uint64(stat.Dev), stat.Ino}, info.Size(), info.ModTime().UnixNano()}
}

func (s *Source) stat(path string) (entry, error) {
	info, err := s.task.Access.Stat(path)
	switch {
	case err != nil:
		return entry{}, err
	case info.IsDir():
		err = errDirectory
	case !info.Mode().IsRegular():
		err = errSpecial
	case !utf8.ValidString(path): // offsets store the path as a JSON string
		err = errName
	default:
		return newEntry(path, info), nil
	}
	return entry{}, &fs.PathError{Op: "read", Path: path, Err: err}
}

// isAbsent reports whether err shows that a path has no file to read, as opposed to a fault.
func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) ||
		errors.Is(err, errDirectory)
}

// isIneligible reports whether err shows that a path has something that the source never reads.
func isIneligible(err error) bool {
	return errors.Is(err, errSpecial) || errors.Is(err, errName) || errors.Is(err, syscall.ELOOP) ||
		errors.Is(err, connect.ErrNotAllowed)
}

func isExhausted(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// open opens the file that a scan saw, or fails with errReplaced.
func (s *Source) open(e entry) (r *logfile.Reader, err error) {
	file, err := s.task.Access.OpenFile(e.path, os.O_RDONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		err = errReplaced
	}
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err == nil && newEntry(e.path, info).id != e.id {
		err = errReplaced
	}
	if err == nil {
		r, err = logfile.NewReader(file)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return r, nil
}

// IsGlob reports whether pattern can match more than one path.
func IsGlob(pattern string) bool { return strings.ContainsAny(pattern, `*?[{`) }

func (s *Source) matchesPattern(path string) bool {
	return path == s.Pattern || IsGlob(s.Pattern) && doublestar.MatchUnvalidated(s.Pattern, path)
}

func (s *Source) baseDirectory() string {
	base, _ := doublestar.SplitPattern(s.Pattern)
	return base
}

// glob returns the paths that may match a pattern, which is relative to dir unless it is absolute.
// A name such as "app[1].log" matches itself.
func (s *scan) glob(dir, pattern string) ([]string, error) {
	if filepath.IsAbs(pattern) {
		dir = ""
	}
	paths := []string{filepath.Join(dir, pattern)}
	if !IsGlob(pattern) {
		return paths, nil
	}
	base, rest := doublestar.SplitPattern(pattern)
	base = filepath.Join(dir, base)
	options := []doublestar.GlobOption{doublestar.WithNoHidden()}
	if strings.Contains(rest, "**") {
		options = append(options, doublestar.WithNoFollow()) // links can form cycles
	}
	err := doublestar.GlobWalk(tree{s, base}, rest, func(name string, _ fs.DirEntry) error {
		if len(paths) > maxFiles {
			return fmt.Errorf("%s matches more than %d files; narrow it", pattern, maxFiles)
		}
		paths = append(paths, filepath.Join(base, name))
		return nil
	}, options...)
	return paths, err
}

// tree is the fs.FS of the allowed files below root.
type tree struct {
	scan *scan
	root string
}

func (t tree) Stat(name string) (fs.FileInfo, error) {
	return t.scan.task.Access.Stat(filepath.Join(t.root, name))
}

func (t tree) Open(name string) (fs.File, error) {
	if err := t.scan.ctx.Err(); err != nil {
		return nil, err
	}
	path := filepath.Join(t.root, name)
	file, err := t.scan.task.Access.OpenFile(path, os.O_RDONLY, 0)
	if errors.Is(err, fs.ErrPermission) && name != "." { // such as lost+found
		t.scan.warn(path, "skipping a directory until it is readable", "error", err)
	} else {
		t.scan.noteFailure(path, err)
	}
	if err != nil {
		return nil, err
	}
	return file, nil
}

// directory is a listing, indexed by the names that its files may have had before rotation.
type directory struct {
	names      []string
	byOriginal map[string][]member
}

// list lists dir, unless that has been done in this phase of the scan.
func (s *scan) list(dir string) (*directory, error) {
	if s.listed[dir] {
		return s.directories[dir], nil
	}
	var names []string
	file, err := s.task.Access.OpenFile(dir, os.O_RDONLY, 0)
	if err == nil {
		names, err = file.Readdirnames(0)
		err = errors.Join(err, file.Close())
	}
	if errors.Is(err, fs.ErrPermission) || isIneligible(err) {
		s.warn(dir, "cannot search a directory for rotated files", "error", err)
	} else if err != nil && !isAbsent(err) {
		return &directory{}, err
	}
	if d := s.directories[dir]; d == nil || !slices.Equal(d.names, names) {
		d = &directory{names, map[string][]member{}}
		for _, name := range names {
			path := filepath.Join(dir, name)
			for _, o := range logfile.ParseName(name).Originals() {
				d.byOriginal[o.Name] = append(d.byOriginal[o.Name], member{path, o.Certain})
			}
		}
		s.directories[dir] = d
	}
	s.listed[dir] = true
	return s.directories[dir], nil
}
