package connect

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// maxReadFileBytes bounds Access.ReadFile, which is for certificates and credentials.
const maxReadFileBytes = 4 << 20

// ErrNotAllowed is wrapped by the error for a file or host that an Access does not allow.
var ErrNotAllowed = errors.New("not allowed")

var (
	errOutside = fmt.Errorf("%w: the path or its link target is outside the worker's "+
		"directories; add the directory with --allow-dir", ErrNotAllowed)
	errSpecialFile = errors.New("not a regular file; pipes, sockets and devices are not supported")
)

// Access confines connectors to the directories and HTTP hosts that the worker's operator
// allows. A connector must use it for every path and URL in its config. The zero value allows
// nothing. It is safe for concurrent use.
type Access struct {
	unrestricted bool
	dirs         []string // absolute, without symbolic links
	hosts        []hostPattern
}

// NewAccess allows the files below dirs, which must exist, and requests to hosts. A host is a
// name, an IP address, "*.domain" or "*". With ":port" it allows only that port.
func NewAccess(dirs, hosts []string) (Access, error) {
	var a Access
	for _, dir := range dirs {
		info, err := os.Stat(dir)
		if err != nil {
			return Access{}, fmt.Errorf("allowed directory %q: %w", dir, pathCause(err))
		}
		if !info.IsDir() {
			return Access{}, fmt.Errorf("allowed directory %q is not a directory", dir)
		}
		absolute, err := filepath.Abs(dir)
		if err != nil {
			return Access{}, fmt.Errorf("allowed directory %q: %w", dir, err)
		}
		a.dirs = append(a.dirs, resolveLinks(absolute))
	}
	for _, host := range hosts {
		pattern, err := parseHostPattern(host)
		if err != nil {
			return Access{}, err
		}
		a.hosts = append(a.hosts, pattern)
	}
	return a, nil
}

// UnrestrictedAccess allows every file and host. Use it only if the connector configs come
// from the user who started the process.
func UnrestrictedAccess() Access { return Access{unrestricted: true} }

// OpenFile is os.OpenFile for allowed regular files and directories. It rejects pipes and
// devices, which could block forever. A symbolic link may lead to any allowed directory.
func (a Access) OpenFile(path string, flag int, perm fs.FileMode) (*os.File, error) {
	// Opening a device can have side effects, so check its type first.
	if info, err := a.Stat(path); err == nil && isSpecial(info) {
		return nil, pathError("open", path, errSpecialFile)
	}
	file, err := a.open(path, flag|syscall.O_NONBLOCK|syscall.O_NOCTTY, perm)
	if err != nil {
		return nil, pathError("open", path, err)
	}
	info, err := file.Stat()
	if err == nil && isSpecial(info) {
		err = errSpecialFile
	}
	if err != nil {
		return nil, errors.Join(pathError("open", path, err), file.Close())
	}
	return file, nil
}

func (a Access) open(path string, flag int, perm fs.FileMode) (*os.File, error) {
	if a.unrestricted {
		return os.OpenFile(path, flag, perm)
	}
	root, name, err := a.openRoot(path)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return root.OpenFile(name, flag, perm)
}

// Stat is os.Stat for allowed paths. It does not reveal whether any other path exists.
func (a Access) Stat(path string) (fs.FileInfo, error) {
	if a.unrestricted {
		return os.Stat(path)
	}
	root, name, err := a.openRoot(path)
	if err != nil {
		return nil, pathError("stat", path, err)
	}
	defer root.Close()
	info, err := root.Stat(name)
	if err != nil {
		return nil, pathError("stat", path, err)
	}
	return info, nil
}

// ReadFile returns the contents of an allowed file of at most 4 MiB.
func (a Access) ReadFile(path string) ([]byte, error) {
	file, err := a.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	contents, err := io.ReadAll(io.LimitReader(file, maxReadFileBytes+1))
	if err != nil {
		return nil, pathError("read", path, err)
	}
	if len(contents) > maxReadFileBytes {
		return nil, pathError("read", path, errors.New("the file is larger than 4 MiB"))
	}
	return contents, nil
}

// openRoot returns the allowed directory that contains path, and the name within it. The os.Root
// prevents an escape through a link that is created after the path was resolved.
func (a Access) openRoot(path string) (*os.Root, string, error) {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return nil, "", err
	}
	resolved := resolveLinks(absolute)
	for _, dir := range a.dirs {
		if name, err := filepath.Rel(dir, resolved); err == nil && filepath.IsLocal(name) {
			root, err := os.OpenRoot(dir)
			return root, name, err
		}
	}
	return nil, "", errOutside
}

// resolveLinks resolves the symbolic links in the longest existing prefix of an absolute path.
func resolveLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	const maxPathBytes = 4096 // bounds the recursion
	parent := filepath.Dir(path)
	if parent == path || len(path) > maxPathBytes {
		return path
	}
	return filepath.Join(resolveLinks(parent), filepath.Base(path))
}

func isSpecial(info fs.FileInfo) bool { return !info.Mode().IsRegular() && !info.IsDir() }

// pathError reports err with the path that the caller gave.
func pathError(op, path string, err error) error {
	return &fs.PathError{Op: op, Path: path, Err: pathCause(err)}
}

func pathCause(err error) error {
	if inner, ok := errors.AsType[*fs.PathError](err); ok {
		return inner.Err
	}
	return err
}
