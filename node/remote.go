package node

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"odradek/core/metadata/config"
	"odradek/netio/objectstore"
	"odradek/node/logdir"
	"odradek/node/nodeopts"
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

// configureDefaultStore turns tiered storage off in a standalone node without remote.storage.url.
// Its default directory shares the logs' disk, and backups of the log directories omit it, although
// it would have the only copy of offloaded records. It therefore serves only as the scratch store
// of a rehearsal, or if it has objects, which Odradek 0.6 stored there.
func (r *runner) configureDefaultStore() error {
	if !r.node.Remote.IsDefault {
		return nil
	}
	at, _ := config.ParseRemoteURL(r.node.Remote.URL) // the default is valid
	rehearses := r.node.Remote.RehearsalURL != ""
	if rehearses || mayHaveObjects(at.Directory) {
		// The CLI takes the URL from DescribeConfigs, and has another working directory.
		absolute, err := filepath.Abs(at.Directory)
		if err != nil {
			return fmt.Errorf("locate the object store %s: %w", at.Directory, err)
		}
		r.static = r.static.WithRemoteURL("file://" + absolute)
		if !rehearses {
			r.events().Warn("the object store is a directory next to the logs", "path", absolute,
				"remedy", "back it up with them, and name it or a copy in "+config.RemoteStorageURL)
		}
	} else if enable, _, _ := r.layers().BrokerValue(config.RemoteSystemEnable); enable == "true" {
		return nodeopts.Configf("%s=true requires an object store: set %s to s3://bucket/prefix or "+
			"file:///path", config.RemoteSystemEnable, config.RemoteStorageURL)
	} else {
		r.static = r.static.WithoutRemoteStorage()
	}
	r.node.Remote = r.layers().Remote()
	return nil
}

// mayHaveObjects reports whether a directory has an entry, or does not respond.
func mayHaveObjects(directory string) bool {
	found := make(chan bool, 1)
	go func() {
		entries, _ := os.ReadDir(directory) // with tiered topics, a node without a store fails to start
		found <- len(entries) > 0
	}()
	select {
	case has := <-found:
		return has
	case <-time.After(defaultStoreTimeout):
		return true
	}
}
