package serve

import (
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"odradek/broker"
	"odradek/cmd/internal/cli"
	"odradek/core/metadata/config"
	"odradek/node/logdir"
)

// explainStandalone adds a remedy to err if the directory of a standalone node has rejected cluster
// settings. Packages up to 0.3 created such a directory at installation. settings may be nil.
func explainStandalone(err error, settings *config.Node) error {
	if settings == nil || settings.Cluster == nil {
		return err
	}
	// Ignore a read error, which the next call also reports.
	id, _ := logdir.Property(settings.LogDir, config.NodeID)
	origin, unreadable := logdir.Property(settings.LogDir, broker.OriginProperty)
	mismatch := errors.Is(err, broker.ErrMembership) ||
		errors.Is(err, broker.ErrMetaProperties) && id != "" && id != strconv.Itoa(int(settings.NodeID))
	if !mismatch || unreadable != nil || origin != "" {
		return err
	}
	dirs := directoriesInUse(settings)
	if len(dirs) == 0 {
		return err
	}
	var moves []string
	for _, dir := range dirs {
		// The contents move, because the directory may be a mount point and must keep its owner.
		moves = append(moves, fmt.Sprintf("mkdir -m 700 %[2]s && find -H %[1]s -mindepth 1 "+
			`-maxdepth 1 -exec sh -c 'mv "$@" "$0"' %[2]s {} +`,
			cli.Quote(dir), cli.Quote(dir+".standalone")))
	}
	return &cli.Error{Message: err.Error(), Cause: err, Hint: fmt.Sprintf(
		"if the directory is from a standalone run, such as a package's first start, and you need none "+
			"of its topics: stop the service, set its contents aside as root with `%s`, "+
			"run `odradek init %s` as the node's user, and start again",
		strings.Join(moves, " && "), cli.Quote(dirs...))}
}

// directoriesInUse returns the absolute paths of the directories that have the cluster ID of the
// metadata log. Any that is left in place would tie the node to that ID.
func directoriesInUse(settings *config.Node) (dirs []string) {
	cluster, _ := logdir.Property(settings.LogDir, "cluster.id") // empty if unreadable
	for _, dir := range settings.Directories() {
		id, unreadable := logdir.Property(dir, "cluster.id")
		path, unresolved := filepath.Abs(dir)
		if unreadable == nil && unresolved == nil && id == cluster {
			dirs = append(dirs, path)
		}
	}
	return dirs
}
