package version

import (
	"runtime/debug"
	"slices"
	"time"
)

// Release is the number of the latest release. CONTRIBUTING.md describes when it changes.
const Release = "0.6"

const modulePath = "odradek"

// Source identifies the source tree of a build. Unknown fields are zero.
type Source struct {
	// Tag is the commit's tag or module version.
	Tag      string
	Commit   string
	Time     time.Time
	Modified bool
}

// Version returns the version of a build from s.
func (s Source) Version() string {
	if !s.Modified && (s.Tag == "v"+Release || s.Tag == "v"+Release+".0") {
		return Release
	}
	if s.Commit == "" {
		return Release + "+dev"
	}
	commit := s.Commit[:min(12, len(s.Commit))]
	v := Release + "+" + s.Time.UTC().Format("20060102150405") + "." + commit
	if s.Modified {
		v += ".dirty"
	}
	return v
}

// Current returns the version of Odradek in the running program, of which it may be a dependency.
func Current() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Source{}.Version()
	}
	return sourceOf(info).Version()
}

func sourceOf(info *debug.BuildInfo) Source {
	if info.Main.Path != modulePath {
		// Odradek is a dependency, so the VCS settings describe the main program instead. Use the module
		// version, unless a replace directive has made it meaningless.
		i := slices.IndexFunc(info.Deps, func(m *debug.Module) bool { return m.Path == modulePath })
		if i < 0 || info.Deps[i].Replace != nil {
			return Source{}
		}
		return Source{Tag: info.Deps[i].Version}
	}
	s := Source{Tag: info.Main.Version}
	for _, setting := range info.Settings {
		switch setting.Key {
		case "vcs.revision":
			s.Commit = setting.Value
		case "vcs.time":
			s.Time, _ = time.Parse(time.RFC3339, setting.Value) // the go command wrote it
		case "vcs.modified":
			s.Modified = setting.Value == "true"
		}
	}
	return s
}
