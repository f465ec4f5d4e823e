package registry

import (
	"os"
	"path/filepath"
	"regexp"

	"odradek/internal/schema/registry/state"
)

var directoryID = regexp.MustCompile(`(?m)^directory\.id=(\S+)`)

// originOf identifies the files in a running node's metadata directory. A node never recreates the
// directory of its metadata log, and a program that copies it cannot keep its birth time.
func originOf(dir string) state.Origin {
	properties, _ := os.ReadFile(filepath.Join(dir, "meta.properties")) // the node reports a failure
	id := directoryID.FindSubmatch(properties)
	born := birthTime(filepath.Join(dir, "__cluster_metadata-0"))
	if id == nil || born == "" {
		return state.Origin{}
	}
	return state.Origin{Directory: string(id[1]), Copy: born}
}
