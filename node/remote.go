package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"odradek/core/metadata/config"
	"odradek/internal/nodeopts"
	"odradek/internal/storage/logdir"
	"odradek/internal/tiered/objectstore"
)

// defaultStoreTimeout limits the check of the default store, which may be a hung network mount.
const defaultStoreTimeout = time.Second

// openStore opens the node's object store, if it has one.
func (r *runner) openStore() (err error) {
	if !r.node.Remote.Enabled {
		return nil
	}
	if r.objects, err = objectstore.Open(r.node.Remote); err != nil {
		return nodeopts.Configf("%w", err)
	}
	r.objects.OnVersioned(func() {
		r.events().Warn(objectstore.VersionedWarning, "remedy", objectstore.VersionedRemedy)
	})
	return nil
}

// checkRehearsal begins a rehearsal on a new node, and lets no other node enter or leave one.
// A real cluster would offload its records to a scratch store, and a rehearsal would act as the
// cluster that it has copied.
func (r *runner) checkRehearsal(ctx context.Context) error {
	dir := r.node.LogDir
	wanted, marked := r.node.Remote.RehearsalURL != "", logdir.IsRehearsal(dir)
	switch {
	case !wanted && marked:
		return nodeopts.Configf("%s belongs to a rehearsal, which cannot become a real cluster; set %s "+
			"again, or start with empty log directories", dir, config.RemoteRehearsalURL)
	case !wanted:
		return nil
	case marked:
	case logdir.HasSegments(dir):
		return nodeopts.Configf("%s requires a new cluster, but %s is in use; remove the setting, or "+
			"use other log directories", config.RemoteRehearsalURL, dir)
	default:
		if err := r.objects.BeginRehearsal(ctx); err != nil {
			return err
		}
		if err := logdir.MarkRehearsal(dir); err != nil {
			return err
		}
	}
	r.events().Info("this cluster is a rehearsal, and only reads " + config.RemoteRehearsalURL)
	return nil
}

// configureDefaultStore turns tiered storage off if a standalone node's default directory is
// unsuitable. Topics then cannot be tiered, which is better than losing their only copy.
func (r *runner) configureDefaultStore() error {
	url, _, _ := r.layers().BrokerValue(config.RemoteStorageURL)
	if url != "" || !r.node.Remote.Enabled {
		return nil
	}
	at, _ := config.ParseRemoteURL(r.node.Remote.URL) // the default is valid
	logDir, checked := r.node.LogDirs[0], make(chan error, 1)
	go func() { checked <- checkDefaultStore(at.Directory, logDir, deviceOf) }()
	var reason error
	select {
	case reason = <-checked:
	case <-time.After(defaultStoreTimeout):
	}
	if reason == nil {
		// The CLI takes the URL from DescribeConfigs, and has another working directory.
		if absolute, err := filepath.Abs(at.Directory); err == nil && absolute != at.Directory {
			r.static = r.static.WithRemoteURL("file://" + absolute)
			r.node.Remote = r.layers().Remote()
		}
		return nil
	}
	remedy := fmt.Sprintf("set %s, or mount a writable volume at %s", config.RemoteStorageURL,
		at.Directory)
	if r.node.Remote.RehearsalURL != "" {
		return nodeopts.Configf("a rehearsal requires a scratch store, but %w: %s", reason, remedy)
	}
	if enable, _, _ := r.layers().BrokerValue(config.RemoteSystemEnable); enable == "true" {
		return nodeopts.Configf("%s=true requires an object store, but %w: %s",
			config.RemoteSystemEnable, reason, remedy)
	}
	r.events().Info("tiered storage is off", "reason", reason, "remedy", remedy)
	r.static = r.static.WithoutRemoteStorage()
	r.node.Remote = r.layers().Remote()
	return nil
}

// checkDefaultStore returns an error if store, a sibling of logDir, is not in use yet and cannot be
// written or may not outlive a container. device returns 0 for a missing path.
func checkDefaultStore(store, logDir string, device func(path string) uint64) error {
	if entries, _ := os.ReadDir(store); len(entries) > 0 {
		return nil
	}
	parent, nearest := filepath.Dir(store), store
	if device(store) == 0 {
		nearest = parent
	}
	if device(nearest) == 0 {
		return nil // the node creates it with the log directory
	}
	if logs := device(logDir); logs != 0 && logs != device(parent) &&
		device(nearest) == device(parent) {
		return errors.New("the default directory is outside the volume of the log directory")
	}
	const writeAndSearch = 0o3
	if err := syscall.Access(nearest, writeAndSearch); err != nil {
		return fmt.Errorf("the default directory is not writable (%w)", err)
	}
	return nil
}

// deviceOf identifies the file system of a path, and returns 0 if the path cannot be accessed.
func deviceOf(path string) uint64 {
	var stat syscall.Stat_t
	if syscall.Stat(path, &stat) != nil {
		return 0
	}
	return uint64(stat.Dev)
}
