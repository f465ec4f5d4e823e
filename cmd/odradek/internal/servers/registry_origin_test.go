package servers

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func TestOriginChangesOnlyInACopy(t *testing.T) {
	backup := t.TempDir()
	if birthTime(backup).IsZero() {
		t.Skip("the file system has no birth times")
	}
	cluster := nodetest.Start(t)
	original := originOf(cluster.Dir(1))
	cluster.Stop(1)
	suite.NoError(t, os.CopyFS(backup, os.DirFS(cluster.Dir(1))))
	cluster.Restart(1)
	if restarted := originOf(cluster.Dir(1)); restarted != original {
		t.Errorf("a restart changes %v to %v", original, restarted)
	}
	copied := originOf(backup)
	if copied.Directory != original.Directory || copied.Copy == original.Copy {
		t.Errorf("a copy of %v is %v", original, copied)
	}
	kept := time.Now().Add(-time.Hour)
	suite.NoError(t, os.Chtimes(filepath.Join(backup, "meta.properties"), kept, kept))
	if dated := originOf(backup); original.Copied || !dated.Copied {
		t.Errorf("a copy of %v with its modification times is %v", original, dated)
	}
}
