package tail

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"unicode/utf8"

	"github.com/bmatcuk/doublestar/v4"

	"odradek/connect"
)

// maxFiles bounds the files that a pattern may match.
const maxFiles = 20_000

var (
	errDirectory = errors.New("is a directory; use a pattern such as DIRECTORY/*.log")
	errSpecial   = errors.New("not a regular file; pipes, sockets and devices are not supported")
	errName      = errors.New("the name is not valid UTF-8; rename the file")
	errReplaced  = errors.New("the file was replaced during a scan")

	compressionSuffix = regexp.MustCompile(`\.(gz|bz2|zst|xz|lz4|zip)$`)
	rotationSuffix    = regexp.MustCompile(`^([._-][0-9][0-9._:T-]*|\.old|\.bak)$`)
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
	info, err := s.access.Stat(path)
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
	return entry{}, fmt.Errorf("%s: %w", path, err)
}

// isAbsent reports whether err shows that a path has no file to read, as opposed to a fault.
func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) ||
		errors.Is(err, errDirectory) || errors.Is(err, errSpecial) ||
		errors.Is(err, connect.ErrNotAllowed)
}

// open opens the file that a scan saw, or fails with errReplaced.
func (s *Source) open(e entry) (c *content, err error) {
	file, err := s.access.OpenFile(e.path, os.O_RDONLY, 0)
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
		c, err = newContent(file)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return c, nil
}

func (s *Source) isGlob() bool { return strings.ContainsAny(s.Pattern, `*?[{`) }

func (s *Source) matchesPattern(path string) bool {
	return path == s.Pattern || s.isGlob() && doublestar.MatchUnvalidated(s.Pattern, path)
}

// glob returns the paths that may match the pattern. A name such as "app[1].log" matches itself.
func (s *Source) glob(ctx context.Context) ([]string, error) {
	paths := []string{s.Pattern}
	if !s.isGlob() {
		return paths, nil
	}
	base, pattern := doublestar.SplitPattern(s.Pattern)
	options := []doublestar.GlobOption{doublestar.WithNoHidden()}
	if strings.Contains(pattern, "**") {
		options = append(options, doublestar.WithNoFollow()) // links can form cycles
	}
	err := doublestar.GlobWalk(tree{ctx, s, base}, pattern, func(name string, _ fs.DirEntry) error {
		if len(paths) > maxFiles {
			return fmt.Errorf("%s matches more than %d files; narrow it", s.Pattern, maxFiles)
		}
		paths = append(paths, filepath.Join(base, name))
		return nil
	}, options...)
	return paths, err
}

// tree is the fs.FS of the allowed files below base.
type tree struct {
	ctx    context.Context
	source *Source
	base   string
}

func (t tree) Stat(name string) (fs.FileInfo, error) {
	return t.source.access.Stat(filepath.Join(t.base, name))
}

func (t tree) Open(name string) (fs.File, error) {
	if err := t.ctx.Err(); err != nil {
		return nil, err
	}
	path := filepath.Join(t.base, name)
	file, err := t.source.access.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		t.source.warnUnreadable(path, err)
		return nil, err
	}
	return file, nil
}

// originals returns the paths that path could be a rotated version of: for app.log.1.gz these are
// app.log.1 and app.log, and for app-2026-01-31.log they include app.log.
func originals(path string) (paths []string) {
	dir, name := filepath.Split(path)
	if plain := compressionSuffix.ReplaceAllString(name, ""); plain != name {
		paths, name = append(paths, dir+plain), plain
	}
	for _, extension := range []string{"", filepath.Ext(name)} {
		stem := strings.TrimSuffix(name, extension)
		for i := len(stem) - 1; i > 0; i-- {
			if strings.IndexByte("._-", stem[i]) >= 0 && rotationSuffix.MatchString(stem[i:]) {
				if original := dir + stem[:i] + extension; !slices.Contains(paths, original) {
					paths = append(paths, original)
				}
			}
		}
	}
	return paths
}
