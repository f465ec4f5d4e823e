package logdir

import (
	"io/fs"
	"os"
	"path/filepath"
)

// rehearsalName is the empty file that marks the metadata directory of a rehearsal's node.
const rehearsalName = "odradek.rehearsal"

// IsRehearsal reports whether MarkRehearsal has marked the directory.
func IsRehearsal(path string) bool {
	_, err := os.Lstat(filepath.Join(path, rehearsalName))
	return err == nil
}

// MarkRehearsal durably records that the directory belongs to a rehearsal of a restore.
func MarkRehearsal(path string) error {
	if err := os.WriteFile(filepath.Join(path, rehearsalName), nil, 0o644); err != nil {
		return err
	}
	return syncDir(path)
}

// HasSegments reports whether a node has created a log in the directory. Formatting does not.
func HasSegments(path string) bool {
	segments, _ := fs.Glob(os.DirFS(path), "*/*.log") // the pattern is valid
	return len(segments) > 0
}
