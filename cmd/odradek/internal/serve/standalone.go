package serve

import (
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"odradek/broker"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/internal/app/logdir"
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
	dir, unresolved := filepath.Abs(settings.LogDir)
	if unresolved != nil {
		return err
	}
	// The contents move, because the directory may be a mount point and must keep its owner.
	return &clierr.Error{Message: err.Error(), Cause: err, Hint: fmt.Sprintf(
		"if the directory is from a standalone run, such as a package's first start, and you need none "+
			"of its topics: stop the service, set its contents aside as root with `mkdir -m 700 %[2]s && "+
			`find -H %[1]s -mindepth 1 -maxdepth 1 -exec mv {} %[2]s \;`+
			"`, run `odradek init %[1]s` as the node's user, and start again",
		shellWord(dir), shellWord(dir+".standalone"))}
}

func shellWord(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
