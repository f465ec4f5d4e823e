package tiering

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/log"
	"odradek/core/remote"
	"odradek/core/task"
)

var (
	// errChanged ends work that a change of the log or its role has made pointless. It is no failure.
	errChanged = errors.New("the partition has changed")

	errNoStore      = errors.New("this node has no object store")
	errUnregistered = errors.New("the controller has not registered the topic in the bucket")
	errNotOwner     = errors.New("another cluster owns the bucket")
	errRestored     = errors.New("the topic was restored")
	errFenced       = errors.New("a later leader has written the manifest")
	errDiverged     = errors.New("the local log differs from the records in the bucket")
	errUncovered    = errors.New("the manifest lacks records that are no longer local")
	errNotCompacted = errors.New("a topic with remote records cannot be compacted")
)

// startOver is how to replace a topic's objects by its local records.
const startOver = "set remote.storage.enable=false and remote.log.delete.on.disable=true, run " +
	"`odradek remote purge TOPIC`, and enable tiering again"

// startBackupOver is startOver for a state topic that is not tiered.
const startBackupOver = "set state.kind=none on the topic, run `odradek remote purge TOPIC`, " +
	"and then restore the previous state.kind"

// remedy returns what an operator can do about an error. In its commands, logFailure replaces TOPIC
// and PARTITION.
func remedy(err error) string {
	switch {
	case errors.Is(err, errNoStore):
		return "set remote.storage.url to the store of the other nodes, and restart"
	case errors.Is(err, errUnregistered):
		return "see the active controller's log, and check that all nodes use the same store; if the " +
			"object was lost, change a config of the topic so that the controller writes it again"
	case errors.Is(err, errRestored):
		return "see the active controller's log"
	case errors.Is(err, errNotOwner):
		return "use another remote.storage.url or, if the other cluster is lost, run " +
			"`odradek remote restore --all` or `odradek remote claim`"
	case errors.Is(err, errDiverged), errors.Is(err, errFenced):
		return "if this persists, choose a history: to keep the bucket's, run `odradek remote " +
			"repair TOPIC --replace-log PARTITION`; to keep only the local records, " + startOver
	case errors.Is(err, errUncovered), errors.Is(err, env.ErrNotExist),
		errors.Is(err, remote.ErrCorrupt), errors.Is(err, remote.ErrManifestLost):
		return "check remote.storage.url, run `odradek remote verify TOPIC` and put the objects " +
			"back; or run `odradek remote repair TOPIC`, which loses only the records that no replica has"
	case errors.Is(err, env.ErrArchived):
		return "retrieve the objects that `odradek remote verify TOPIC` lists, and remove the " +
			"lifecycle rule"
	case errors.Is(err, errNotCompacted):
		return "set cleanup.policy=delete on the topic, which takes compact from the broker's default"
	case errors.Is(err, remote.ErrNoConditions):
		return "use an object store that supports conditional writes"
	case errors.Is(err, env.ErrDenied):
		return "check the bucket, the credentials and their permissions"
	case errors.Is(err, env.ErrNoSpace):
		return "the object store is full: add space, lower a topic's retention, or delete a topic " +
			"and run `odradek remote purge DELETED`"
	case remote.IsOutage(err):
		return "check the object store; local disks fill up until it is back"
	}
	return "see the other messages about this partition"
}

func isChange(err error) bool {
	return errors.Is(err, errChanged) || errors.Is(err, log.ErrInterrupted) ||
		errors.Is(err, log.ErrClosed)
}

// registrationTime is how long the controller may take to register a topic without a complaint.
const registrationTime = 5 * time.Second

// report records the result of a partition's maintenance or recovery, and logs a change.
func (p *partition) report(err error) {
	m, was := p.manager, p.problem
	if p.Retired || m.Stopping {
		err = nil
	} else if isChange(err) ||
		errors.Is(err, errUnregistered) && m.World.Loop.Now().Since(p.tieredAt) < registrationTime {
		return
	}
	if errors.Is(err, errUnregistered) || errors.Is(err, remote.ErrCorrupt) {
		m.Recheck(p.Partition.Topic)
	}
	p.problem = err
	switch {
	case was == nil && err != nil:
		m.metrics.failing++
	case was != nil && err == nil:
		if m.metrics.failing--; !p.Retired {
			m.World.Log.Info("tiered storage works again", p.LogAttrs()...)
		}
	}
	if err != nil && (was == nil || remedy(was) != remedy(err)) {
		m.logFailure("tiered storage is failing", p, err)
	}
}

func (m *Manager) logFailure(message string, p *partition, err error) {
	write := m.World.Log.Error
	if remote.IsOutage(err) {
		write = m.World.Log.Warn
	}
	advice := remedy(err)
	if p.stateKind().IsBrokers() {
		key := remote.ManifestKey(p.Partition)
		advice = strings.Replace(advice, startOver, "delete the object "+key, 1)
	} else if !p.Remote.Enabled {
		advice = strings.Replace(advice, startOver, startBackupOver, 1)
	}
	advice = strings.NewReplacer("TOPIC", p.Topic, "PARTITION", fmt.Sprint(p.Partition.Partition)).
		Replace(advice)
	write(message, p.LogAttrs("error", err, "remedy", advice)...)
}

// readFailureLasts is how long a failed download counts as a fault of the node.
const readFailureLasts = time.Minute

// Failing reports whether a partition cannot be uploaded, offloaded or recovered, or a remote read
// has failed recently.
func (m *Manager) Failing() bool {
	return m.metrics.failing > 0 || m.World.Loop.Now() < m.metrics.readsFailUntil
}

// noStore is the store of a node without one, which may still have tiered partitions.
type noStore struct{}

func (noStore) Put(*task.Task, env.PutRequest) (env.ObjectVersion, error) { return "", errNoStore }

func (noStore) Get(*task.Task, env.GetRequest) (env.Object, error) {
	return env.Object{}, errNoStore
}

func (noStore) List(*task.Task, env.ListRequest) (env.ObjectPage, error) {
	return env.ObjectPage{}, errNoStore
}

func (noStore) Delete(*task.Task, env.DeleteRequest) error { return errNoStore }
