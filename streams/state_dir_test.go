package streams

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSuccessorInheritsTheIdentity(t *testing.T) {
	root := t.TempDir()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	lock := func() *stateDir {
		d, err := lockStateDir(root, "app")
		check(err)
		t.Cleanup(func() { check(d.Unlock()) })
		return d
	}
	first, second := lock(), lock()
	if first.Path == second.Path || first.InstanceID == second.InstanceID {
		t.Fatalf("two instances got %v and %v", first, second)
	}
	check(first.Unlock())
	if next := lock(); next.Path != first.Path || next.InstanceID != first.InstanceID {
		t.Errorf("the successor of %v is %v", first, next)
	}
	check(second.Unlock())
	check(os.Truncate(filepath.Join(second.Path, "instance-id"), 4))
	if id := lock().InstanceID; len(id) != 2*instanceIDBytes {
		t.Errorf("a truncated ID became %q", id)
	}
	if _, err := lockStateDir(root, ".."); err == nil {
		t.Error("locked a directory outside the root")
	}
}
