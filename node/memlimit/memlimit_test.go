package memlimit

import (
	"cmp"
	"math"
	"testing"
	"testing/fstest"
)

func TestDetect(t *testing.T) {
	const (
		v2 = "30 20 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw\n"
		v1 = "31 20 0:27 / /cpu rw - cgroup cgroup rw,cpu\n" +
			`32 20 0:28 /pod\040a /mem rw - cgroup cgroup rw,memory` + "\n"
		none = "9223372036854771712"
	)
	type files = map[string]string
	for _, c := range []struct {
		name, cgroup, mounts string
		files                files
		goLimit              int64
		want                 Limit
	}{
		{name: "no cgroups"},
		{"malformed", "0::/\nx", "1 - cgroup2\n" + v2, files{"cg/memory.max": "-"}, 0, Limit{}},
		{"v2 unlimited", "0::/", v2, files{"cg/memory.max": "max"}, 0, Limit{}},
		{"v2 namespace", "0::/", v2, files{"cg/memory.max": "5"}, 9, Limit{5, "/cg/memory.max"}},
		{"GOMEMLIMIT is lower", "0::/", v2, files{"cg/memory.max": "5"}, 4, Limit{4, "GOMEMLIMIT"}},
		{"v2 ancestor", "0::/a/b:c", v2, files{"cg/a/memory.max": "5", "cg/a/b:c/memory.max": "7",
			"cg/other/memory.max": "1"}, 0, Limit{5, "/cg/a/memory.max"}},
		{"v2 high", "0::/a", v2, files{"cg/a/memory.max": "5", "cg/a/memory.high": "3"}, 0,
			Limit{3, "/cg/a/memory.high"}},
		{"outside the namespace", "0::/../a", v2, files{"cg/memory.max": "5"}, 0, Limit{}},
		{"v1 unlimited", "4:memory:/pod a", v1, files{"mem/memory.limit_in_bytes": none}, 0, Limit{}},
		{"hybrid", "4:memory:/pod a/b\n1:cpu:/\n0::/", v2 + v1,
			files{"mem/b/memory.limit_in_bytes": "5"}, 0, Limit{5, "/mem/b/memory.limit_in_bytes"}},
		{"v1 hidden ancestor", "4:memory:/pod a", v1, files{"mem/memory.limit_in_bytes": none,
			"mem/memory.stat": "rss 1\nhierarchical_memory_limit 5"}, 0, Limit{5, "/mem/memory.stat"}},
		{"v1 sibling", "4:memory:/pod ab", v1, files{"mem/memory.limit_in_bytes": "5"}, 0, Limit{}},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(c.cgroup + "\n")},
			"proc/self/mountinfo": {Data: []byte(c.mounts)}}
		for name, text := range c.files {
			root[name] = &fstest.MapFile{Data: []byte(text + "\n")}
		}
		if got := detect(root, cmp.Or(c.goLimit, math.MaxInt64)); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}
