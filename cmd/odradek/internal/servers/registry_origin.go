package servers

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"odradek/schema/registry/state"
)

var directoryID = regexp.MustCompile(`(?m)^directory\.id=(\S+)`)

// originOf identifies the files in a running node's metadata directory. A node never recreates the
// directory of its metadata log, and a program that copies it cannot keep its birth time.
func originOf(dir string) state.Origin {
	path := filepath.Join(dir, "meta.properties")
	properties, _ := os.ReadFile(path) // the node reports a failure
	id := directoryID.FindSubmatch(properties)
	born := birthTime(filepath.Join(dir, "__cluster_metadata-0"))
	if id == nil || born.IsZero() {
		return state.Origin{}
	}
	info, err := os.Stat(path)
	return state.Origin{
		Directory: string(id[1]),
		Copy:      fmt.Sprintf("%d.%09d", born.Unix(), born.Nanosecond()),
		Copied:    err == nil && info.ModTime().Before(birthTime(path)), // backups keep that time
	}
}
