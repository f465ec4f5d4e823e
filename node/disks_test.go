package node

import (
	"os"
	"path/filepath"
	"testing"
)

func TestRecordsSurviveChangesOfLogDirs(t *testing.T) {
	checkLeaks(t)
	t.Chdir(t.TempDir())
	must(os.Create("unopenable")).Close()
	for want, dirs := range []string{"a,b", "b,c,a", "unopenable,a,b"} {
		n := start(t, testConfig(t, "shards=1", "metadata.log.dir=meta", "log.dirs="+dirs))
		if offset := produce(t, n); offset != int64(want) {
			t.Errorf("log.dirs=%s: offset %d, want %d", dirs, offset, want)
		}
		closeNode(t, n)
	}
	for _, pattern := range []string{"[ab]/orders-0", "*/orders-0", "*/__cluster_metadata-0"} {
		if found := must(filepath.Glob(pattern)); len(found) != 1 {
			t.Errorf("%s matches %v, want one directory", pattern, found)
		}
	}
}
