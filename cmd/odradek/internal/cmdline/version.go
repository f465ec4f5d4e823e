package cmdline

import "runtime/debug"

// Version returns the version of the binary: a tag, or a commit time and hash, with +dirty for a
// modified tree. A build without version control information has neither.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Main.Version == "" {
		return "(unknown)"
	}
	return info.Main.Version
}
