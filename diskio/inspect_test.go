package diskio

import (
	"slices"
	"testing"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

func TestInspectOmitsUnreadableDirectories(t *testing.T) {
	onDisk(t, t.TempDir(), WayBest, func(tk *task.Task, d *Disk) {
		for _, dir := range []string{"good", "good/sub", "large", "empty"} {
			suite.NoError(t, d.MakeDir(dir))
		}
		suite.NoError(t, create(t, d, "good/id", 3).WriteAt([]byte("abc"), 0))
		create(t, d, "large/id", inspectedBytesMax+1)
		dirs := []string{"good", "large", "empty", "missing"}
		entries, contents := d.Inspect(tk, dirs, "id")
		want := []env.Entry{{Name: "id", Size: 3}, {Name: "sub", Dir: true}}
		if !slices.Equal(entries[0], want) || string(contents[0]) != "abc" {
			t.Errorf("good: %v, %q", entries[0], contents[0])
		}
		for i := 1; i < len(dirs); i++ {
			if entries[i] != nil {
				t.Errorf("%s: %v", dirs[i], entries[i])
			}
		}
	})
}
