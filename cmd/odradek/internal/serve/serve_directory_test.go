package serve

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/diskio"
)

// TestDirectoryFaults: who can't use a log directory is told why.
func TestDirectoryFaults(t *testing.T) {
	dir := t.TempDir()
	link := filepath.Join(dir, "link")
	if err := os.Symlink("nowhere", link); err != nil {
		t.Fatal(err)
	}
	_, err := openDirectory(context.Background(), link, diskio.Options{})
	if got := clierr.Format(err); !strings.Contains(got, "is a link to nowhere, which is not there") {
		t.Error(got)
	}
	for want, cause := range map[string]error{
		"mounted read-only": syscall.EROFS,
		fmt.Sprintf("runs as user %d, and %s belongs to user %d (drwx", os.Geteuid(), dir,
			os.Geteuid()): fs.ErrPermission,
	} {
		err := directoryFault(filepath.Join(dir, "a", "b"), fmt.Errorf("make it: %w", cause))
		if got := clierr.Format(err); !strings.Contains(got, want) || !strings.Contains(got, "make it") {
			t.Errorf("%s, want %s", got, want)
		}
	}
	if err := directoryFault(dir, nil); err != nil {
		t.Error(err)
	}
}
