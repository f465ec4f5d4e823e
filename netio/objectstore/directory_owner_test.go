package objectstore

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"odradek/core/env"
	"odradek/dev/testkit/suite"
)

func TestRootWritesAsTheOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("changing the owner of a file needs root")
	}
	const node = 65534
	for _, existing := range []string{lockName, "cluster"} {
		dir := t.TempDir() // like a mount point, it belongs to root
		name := filepath.Join(dir, existing)
		suite.NoError(t, os.WriteFile(name, nil, fileMode), os.Chown(name, node, node))
		suite.NoError(t, doKey(t, openPath(t, dir), "put", "a/b/c"))
		for _, name := range []string{lockName, temporaryDirectory, "a", "a/b", "a/b/c"} {
			owner := statOf(suite.Must(os.Stat(filepath.Join(dir, name))))
			if owner.Uid != node || owner.Gid != node {
				t.Errorf("with %s: %s belongs to %d:%d", existing, name, owner.Uid, owner.Gid)
			}
		}
	}
}

func TestDeniedAccessNamesTheOwner(t *testing.T) {
	dir := t.TempDir()
	s := openPath(t, dir)
	suite.NoError(t, do(t, s, "put"))
	for cause, want := range map[error]string{
		&fs.PathError{Op: "openat", Path: "a/b", Err: syscall.EACCES}:        "/a/b",
		&fs.PathError{Op: "open", Path: dir + "/a/c/d", Err: syscall.EACCES}: "/a",
		&os.LinkError{Op: "renameat", New: "a/b", Err: syscall.EACCES}:       "/a",
	} {
		expect(t, s.backend.(*directory).classify(cause), env.ErrDenied,
			dir+want+" belongs to "+describeUser(os.Geteuid()))
	}
}
