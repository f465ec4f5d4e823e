package logdir

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"odradek/diskio"
)

func TestOpenErrorsHaveHints(t *testing.T) {
	dir := t.TempDir()
	link := filepath.Join(dir, "link")
	if err := os.Symlink("nowhere", link); err != nil {
		t.Fatal(err)
	}
	_, err := Open(context.Background(), link, diskio.Options{})
	if got := fmt.Sprint(err); !strings.Contains(got, "link to nowhere, which does not exist") {
		t.Error(got)
	}
	for want, cause := range map[string]error{
		"mounted read-only": syscall.EROFS,
		fmt.Sprintf("runs as user %d, and %s belongs to user %d (drwx", os.Geteuid(), dir,
			os.Geteuid()): fs.ErrPermission,
	} {
		err := withHint(filepath.Join(dir, "a", "b"), fmt.Errorf("create: %w", cause))
		if got := fmt.Sprint(err); !strings.Contains(got, want) || !strings.Contains(got, "create") {
			t.Errorf("%s, want %s", got, want)
		}
	}
	if err := withHint(dir, nil); err != nil {
		t.Error(err)
	}
}
