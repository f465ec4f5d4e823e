package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/node/logdir"
)

func TestRecordsSurviveChangesOfLogDirs(t *testing.T) {
	checkLeaks(t)
	t.Chdir(t.TempDir())
	suite.Must(os.Create("unopenable")).Close()
	for want, dirs := range []string{"a,b", "b,c,a", "unopenable,a,b"} {
		n := start(t, testConfig(t, "shards=1", "metadata.log.dir=meta", "log.dirs="+dirs))
		if offset := produce(t, n); offset != int64(want) {
			t.Errorf("log.dirs=%s: offset %d, want %d", dirs, offset, want)
		}
		closeNode(t, n)
	}
	for _, pattern := range []string{"[ab]/orders-0", "*/orders-0", "*/__cluster_metadata-0"} {
		if found := suite.Must(filepath.Glob(pattern)); len(found) != 1 {
			t.Errorf("%s matches %v, want one directory", pattern, found)
		}
	}
}

func TestUninitializedDirectoriesAreNotUsed(t *testing.T) {
	checkLeaks(t)
	t.Chdir(t.TempDir())
	c := testConfig(t, "shards=1", "log.dirs=a,b", "auto.init.log.dirs.enable=false")
	_, err := Start(t.Context(), c)
	if err == nil || !strings.Contains(err.Error(), "odradek init a") {
		t.Fatalf("Start without a metadata directory: got %v, want the remedy", err)
	}
	if found := suite.Must(filepath.Glob("*")); len(found) > 0 {
		t.Errorf("the refused startup created %v", found)
	}
	for want, dir := range []string{"a", "b"} {
		if _, err := os.Stat("b"); err == nil {
			t.Error("the node created the uninitialized directory b")
		}
		if err := logdir.Initialize(t.Context(), dir); err != nil {
			t.Fatal(err)
		}
		n := start(t, c)
		if offset := produce(t, n); offset != int64(want) {
			t.Errorf("after initializing %s: offset %d, want %d", dir, offset, want)
		}
		closeNode(t, n)
		if _, err := logdir.Property(dir, "cluster.id"); err != nil {
			t.Errorf("the node did not format %s: %v", dir, err)
		}
	}
}
