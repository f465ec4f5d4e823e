package logdir

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"odradek/core/metadata/config"
	"odradek/node/nodeopts"
)

// ownedName matches the names in a directory that the broker may move or delete.
var ownedName = regexp.MustCompile(`^journal$|-\d+($|\.)`)

// CheckOverlap rejects directories that share files. The broker would mistake a shared partition
// for two copies, and delete one of them.
func CheckOverlap(node *config.Node) error {
	paths := node.Directories()
	for i, outer := range paths {
		for j, inner := range paths {
			if i == j {
				continue
			}
			first, nested := childOf(outer, inner)
			if first == "." || sameFile(outer, inner) {
				return nodeopts.Configf("%s and %s are the same directory: use one path for it", outer, inner)
			}
			// As in Apache Kafka, a separate metadata.log.dir may contain the log directories.
			if nested && (slices.Contains(node.LogDirs, outer) || ownedName.MatchString(first)) {
				return nodeopts.Configf("directory %s is inside %s: move it out", inner, outer)
			}
		}
		if err := checkLinks(outer, paths); err != nil {
			return err
		}
	}
	return nil
}

// checkLinks rejects a partition that is a symbolic link into another of the node's directories.
func checkLinks(dir string, all []string) error {
	entries, _ := os.ReadDir(dir) // opening the directory reports any error
	for _, e := range entries {
		if e.Type()&fs.ModeSymlink == 0 || !ownedName.MatchString(e.Name()) {
			continue
		}
		link := filepath.Join(dir, e.Name())
		for _, other := range all {
			if other != dir && sameFile(other, filepath.Dir(resolve(link))) {
				return nodeopts.Configf("%s is a link into %s, which is also a directory of this node: "+
					"after a clean shutdown, remove the link", link, other)
			}
		}
	}
	return nil
}

// childOf reports whether inner is inside outer, and returns the first element of its path relative
// to outer.
func childOf(outer, inner string) (name string, nested bool) {
	relative, err := filepath.Rel(resolve(outer), resolve(inner))
	name, _, _ = strings.Cut(relative, "/")
	return name, err == nil && name != ".."
}

// resolve returns an absolute path without symbolic links. Its last elements need not exist.
func resolve(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(resolve(parent), filepath.Base(path))
	}
	return path
}

// sameFile reports whether two paths refer to the same file, including through a bind mount.
func sameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}
