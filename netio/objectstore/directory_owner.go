package objectstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"

	"odradek/core/env"
)

// Only their owner can use the files of a directory store. Another user, such as root, therefore
// gives what it creates to that owner, or fails before it changes an object.

// ownedRoot is an open directory store.
type ownedRoot struct {
	*os.Root
	// owner is nil if the store is new.
	owner *syscall.Stat_t
}

// withOwner finds the owner of a store. The directory itself may be a mount point that belongs to
// root, and a copied store may lack the lock.
func withOwner(root *os.Root) ownedRoot {
	for _, name := range []string{lockName, "cluster", "topics"} {
		if info, err := root.Lstat(name); err == nil {
			return ownedRoot{root, statOf(info)}
		}
	}
	return ownedRoot{Root: root}
}

func statOf(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }

// handOver gives a new file or an empty directory to the store's owner, or else removes it.
func (r ownedRoot) handOver(name string) error {
	if r.owner == nil || int(r.owner.Uid) == os.Geteuid() {
		return nil
	}
	info, err := r.Lstat(name)
	if err != nil || statOf(info).Uid == r.owner.Uid {
		return err
	}
	err = r.Lchown(name, int(r.owner.Uid), int(r.owner.Gid))
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	_ = r.Remove(name) // if it remains, the owner's error names it
	return fmt.Errorf("%w: the store belongs to %s, who could not read what %s writes; run as that "+
		"user", env.ErrDenied, describeUser(int(r.owner.Uid)), describeUser(os.Geteuid()))
}

// classify is like classifyFile, but names the owner of a file that denies access.
func (d *directory) classify(err error) error {
	if !errors.Is(err, fs.ErrPermission) || errors.Is(err, env.ErrUnavailable) {
		return classifyFile(err)
	}
	path := deniedPath(err)
	if !filepath.IsAbs(path) {
		path = filepath.Join(d.path, path)
	}
	for ; path != "/"; path = filepath.Dir(path) {
		if info, missing := os.Stat(path); missing == nil {
			return fmt.Errorf("%w: %w: %s belongs to %s with mode %04o, and this process runs as %s; "+
				"run commands as the user of the nodes that write to the store. If that user lacks access, "+
				"correct the mode, or run `chown -R USER %s`", env.ErrDenied, err, path,
				describeUser(int(statOf(info).Uid)), info.Mode().Perm(), describeUser(os.Geteuid()), d.path)
		}
	}
	return classifyFile(err)
}

// deniedPath returns the file or directory to which a failed operation needed access.
func deniedPath(err error) string {
	if rename, ok := errors.AsType[*os.LinkError](err); ok {
		return filepath.Dir(rename.New)
	}
	failed, ok := errors.AsType[*fs.PathError](err)
	switch {
	case !ok:
		return "."
	case failed.Op == "removeat":
		return filepath.Dir(failed.Path)
	}
	return failed.Path
}

func describeUser(id int) string {
	if account, err := user.LookupId(strconv.Itoa(id)); err == nil {
		return fmt.Sprintf("user %s (%d)", account.Username, id)
	}
	return fmt.Sprintf("user %d", id)
}
