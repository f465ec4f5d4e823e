package storage

import (
	"context"
	"fmt"
	"strings"

	"odradek/client/admin/tiered"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/netio/objectstore"
)

// checkRehearsal fails unless the command and a broker rehearse the same store, or neither does.
// No flag overrides it: the command would fence the cluster whose restore is rehearsed.
func (s *bucketSession) checkRehearsal(broker storeSettings) error {
	theirs := broker[config.RemoteRehearsalURL]
	switch {
	case theirs == "" && (s.onlyRehearsal || s.rehearsed != ""):
		return &cli.Error{Message: "a broker of this cluster is no rehearsal; nothing was changed",
			Hint: "connect to a cluster whose nodes all have " + config.RemoteRehearsalURL}
	case theirs == hidden && s.rehearsed != "": // the scratch store names its source
		return nil
	case strings.TrimSuffix(theirs, "/") != strings.TrimSuffix(s.rehearsed, "/"):
		return &cli.Error{
			Message: "the cluster is a rehearsal, but the command would not use the rehearsal's view of " +
				"the store; nothing was changed",
			Hint: fmt.Sprintf("omit --%s and --%s, and give all nodes the same values",
				config.RemoteStorageURL, config.RemoteRehearsalURL)}
	}
	return nil
}

// checkGivenStore calls checkRehearsal for a command that takes no settings from the cluster, and
// so needs no permission to read them. One that claims the store also calls checkBrokers.
func (s *bucketSession) checkGivenStore(ctx context.Context) error {
	broker, err := s.brokerSettings(ctx)
	switch {
	case err == nil:
		return s.checkRehearsal(broker)
	case s.onlyRehearsal:
		return clierr.Wrap("check that the cluster is a rehearsal", err)
	}
	return nil
}

// checkScratch returns an objection if another cluster has rehearsed in the scratch store. Its
// changes would hide the current objects.
func (s *bucketSession) checkScratch(t *task.Task) ([]string, error) {
	if s.rehearsed == "" {
		return nil, nil
	}
	owner, err := s.bucket.Owner(t)
	if tiered.IsCorruption(err) {
		return nil, nil // the restore reports it
	}
	if err != nil || objectstore.IsFromSource(owner.Version) {
		return nil, err
	}
	if owns, err := s.restoreClient(nil).IsOwner(t, owner); err != nil || owns {
		return nil, err
	}
	return []string{fmt.Sprintf("%s holds an earlier rehearsal, which hides the current state of %s; "+
		"stop the nodes, empty it and their log directories, and start again", s.url, s.rehearsed)}, nil
}
