package cmdline

import "runtime/debug"

// Version is what this program was built from: a tag, or the time and name of a commit,
// with +dirty if the tree had changes. A build without its repository does not know.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Main.Version == "" {
		return "(unknown)"
	}
	return info.Main.Version
}
