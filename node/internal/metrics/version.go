package metrics

import (
	"runtime/debug"
	"slices"
)

// Version returns the version of the odradek module, which may be a dependency of the program.
func Version() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, module := range append(slices.Clip(info.Deps), &info.Main) {
			if module.Path == "odradek" && module.Version != "" {
				return module.Version
			}
		}
	}
	return "(unknown)"
}
