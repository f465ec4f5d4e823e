package version

import (
	"os"
	"regexp"
	"runtime/debug"
	"testing"
)

func TestVersionOfABuild(t *testing.T) {
	const tag, commit = "v" + Release + ".0", Release + "+20261229201649.b23a7580c1d2"
	build := func(path, version, modified string, deps ...*debug.Module) debug.BuildInfo {
		return debug.BuildInfo{Main: debug.Module{Path: path, Version: version}, Deps: deps,
			Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: "b23a7580c1d2e3f4"},
				{Key: "vcs.time", Value: "2026-12-29T20:16:49Z"}, {Key: "vcs.modified", Value: modified}}}
	}
	for name, c := range map[string]struct {
		info debug.BuildInfo
		want string
	}{
		"release":          {build("odradek", tag, "false"), Release},
		"modified release": {build("odradek", tag+"+dirty", "true"), commit + ".dirty"},
		"later commit":     {build("odradek", "v0.0.0-20261229201649-b23a7580c1d2", "false"), commit},
		"other tag":        {build("odradek", "v9.9.9", "false"), commit},
		"no VCS":           {debug.BuildInfo{Main: debug.Module{Path: "odradek"}}, Release + "+dev"},
		"dependency": {build("example.com/orders", "v1.0.0", "true",
			&debug.Module{Path: "odradek", Version: tag}), Release},
		"replaced dependency": {build("example.com/orders", tag, "false",
			&debug.Module{Path: "odradek", Version: tag, Replace: &debug.Module{}}), Release + "+dev"},
	} {
		if got := sourceOf(&c.info).Version(); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestTheManualListsTheRelease(t *testing.T) {
	manual, err := os.ReadFile("../../docs/operate/upgrade.md")
	if err != nil {
		t.Fatal(err)
	}
	if !regexp.MustCompile(`(?m)^\| ` + regexp.QuoteMeta(Release) + ` \|`).Match(manual) {
		t.Errorf("the table of versions in docs/operate/upgrade.md has no row for %s", Release)
	}
}
