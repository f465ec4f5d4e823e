package streams

import (
	"os"
	"path/filepath"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestSuccessorInheritsTheIdentity(t *testing.T) {
	root := t.TempDir()
	lock := func() *stateDir {
		d, err := lockStateDir(root, "app")
		suite.NoError(t, err)
		t.Cleanup(func() { suite.NoError(t, d.Unlock()) })
		return d
	}
	first, second := lock(), lock()
	if first.Path == second.Path || first.InstanceID == second.InstanceID {
		t.Fatalf("two instances got %v and %v", first, second)
	}
	suite.NoError(t, first.Unlock())
	if next := lock(); next.Path != first.Path || next.InstanceID != first.InstanceID {
		t.Errorf("the successor of %v is %v", first, next)
	}
	suite.NoError(t, second.Unlock())
	suite.NoError(t, os.Truncate(filepath.Join(second.Path, "instance-id"), 4))
	if id := lock().InstanceID; len(id) != 2*instanceIDBytes {
		t.Errorf("a truncated ID became %q", id)
	}
	if _, err := lockStateDir(root, ".."); err == nil {
		t.Error("locked a directory outside the root")
	}
}
