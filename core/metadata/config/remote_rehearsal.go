package config

import (
	"fmt"
	"path"
)

// RemoteRehearsalURL is the setting that makes a cluster a rehearsal of a restore.
const RemoteRehearsalURL = "remote.storage.rehearsal.url"

func rehearsalDefinitions() []Definition {
	return []Definition{
		{Name: RemoteRehearsalURL, Type: String, Unset: true,
			Doc: "The object store of another cluster, whose restore this new cluster rehearses. That" +
				" store is only read, and all changes to it are kept in " + RemoteStorageURL + "." +
				" Give all nodes the same two URLs. If both are on S3, they share the endpoint and the" +
				" credentials. Records that the other cluster expires or purges meanwhile become" +
				" unreadable. If that store is encrypted, the nodes also need access to its key."},
	}
}

// checkRehearsal validates each URL of a rehearsal. They are compared with each other when the
// stores are opened, which resolves symbolic links.
func (l Layers) checkRehearsal(directories []string) error {
	source := l.brokerText(RemoteRehearsalURL)
	at, err := ParseRemoteURL(source)
	if err != nil {
		return fmt.Errorf("invalid %s: %w", RemoteRehearsalURL, err)
	}
	if at.Directory != "" {
		if !path.IsAbs(at.Directory) {
			return invalid(RemoteRehearsalURL, source, "expected file:///absolute/path")
		}
		if directory := overlapped(directories, at.Directory); directory != "" {
			return invalid(RemoteRehearsalURL, source, "overlaps the log directory "+directory)
		}
	}
	if l.remoteURL() == "" {
		return fmt.Errorf("%s requires tiered storage with a store for the rehearsal's changes: set %s"+
			" to an empty prefix or directory", RemoteRehearsalURL, RemoteStorageURL)
	}
	if url := l.brokerText(RemoteStorageURL); url != "" {
		return checkRemoteURL(url, directories)
	}
	return nil
}
