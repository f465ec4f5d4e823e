package herder

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/core/protocol/ancestry"
)

// ErrRestored ends a Herder whose epochs, membership and tasks belong to the time before a restore.
// The caller closes it and runs a new one.
const ErrRestored gateway.PermanentError = "the cluster's state was restored"

// restorePollInterval is how often a herder that waits for a restore checks the cluster.
const restorePollInterval = 500 * time.Millisecond

// restorePending is a reason to neither run tasks nor create topics.
type restorePending string

func (e restorePending) Error() string { return string(e) }

const (
	errUnfinished restorePending = "a restore of the cluster is unfinished; if it has been " +
		"interrupted, run `odradek remote restore --all` again"
	errClusterLost restorePending = "the cluster has lost the config, offset and status topics; " +
		"run `odradek remote restore --all`, or restart this process to start without them"
)

// history identifies the state that a view has loaded.
type history struct {
	configs    topicID
	generation int64
}

// describeRestores returns the ancestry of the internal topics, starting with the config topic. It
// fails with a restorePending while they must not be used.
func (v *view) describeRestores() (ancestry.Report, error) {
	report, err := v.gateway.DescribeAncestry(v.Topics())
	switch {
	case err != nil:
		return report, err
	case report.Unfinished:
		return report, errUnfinished
	case v.history.configs == topicID{} || v.history.precedes(report):
		return report, nil
	}
	for i, name := range v.Topics() {
		if report.Topics[i].ID == v.topicIDs[name] {
			return report, nil
		}
	}
	return report, errClusterLost
}

// precedes reports whether there has been a restore since h. The config topic of h need not be an
// ancestor: a restore also replaces the topics that a worker has created in the empty cluster.
func (h history) precedes(report ancestry.Report) bool {
	configs := report.Topics[0]
	replaced := configs.ID != h.configs && len(configs.Ancestors) > 0
	return replaced || report.Generation > h.generation
}

// checkRestore fails if a restore is pending or has happened. It is skipped if the previous check
// is recent and no request has failed since.
func (h *Herder) checkRestore() error {
	now := h.gateway.Now()
	if h.history == (history{}) || now.Before(h.nextRestoreCheck) {
		return nil
	}
	report, err := h.view.describeRestores()
	if err != nil {
		return err
	}
	if h.history.precedes(report) {
		return ErrRestored
	}
	h.nextRestoreCheck = now.Add(h.config.SessionTimeout / probesPerSession)
	return nil
}

// checkHistory fails if the view has been reloaded from restored topics.
func (h *Herder) checkHistory() error {
	if h.history == (history{}) {
		h.history = h.view.history
	}
	if h.history != h.view.history {
		return ErrRestored
	}
	return nil
}

// UnlessSealed makes the error of a write to an internal topic retriable if a restore may have
// caused it. A restore has an unused topic reject every record as too large before it replaces it.
func UnlessSealed(err error) error {
	if errors.Is(err, gateway.ErrRecordTooLarge) {
		return fmt.Errorf("%v; unless a restore is replacing the topic, raise its max.message.bytes", err)
	}
	return err
}

func concernsRestore(err error) bool {
	return errors.Is(err, ErrRestored) || errors.As(err, new(restorePending))
}

// awaitRestore stops all work, and returns ErrRestored once the topics can be loaded again.
func (h *Herder) awaitRestore(cause error) error {
	h.stopTasks()
	h.group.isolated = true // also keeps Close from writing statuses
	if h.group.member != nil {
		h.group.member.Leave()
		h.group.member = nil
	}
	var logged restorePending
	var warnAt time.Time
	for gateway.Retriable(cause) {
		reason, _ := errors.AsType[restorePending](cause)
		now := h.gateway.Now()
		if (reason != "" && reason != logged) || now.After(warnAt) {
			h.config.Logger.Warn("tasks are stopped until the cluster is restored", "reason", cause)
			logged = reason
			warnAt = now.Add(warningInterval)
		}
		for _, o := range h.owned.Entries() {
			h.collect(o)
		}
		h.observe()
		if err := h.gateway.Sleep(restorePollInterval); err != nil {
			return err
		}
		_, cause = h.view.describeRestores()
		if isDenied(cause) { // a restore adds users and ACLs in several steps
			cause = errors.New(cause.Error())
		}
	}
	if cause != nil && !errors.Is(cause, ErrRestored) {
		return cause
	}
	h.config.Logger.Info("loading the connectors again after a restore")
	return ErrRestored
}

func isDenied(err error) bool {
	return errors.Is(err, gateway.ErrAuthentication) || errors.Is(err, gateway.ErrAuthorization)
}

// isHeld reports whether c was restored into a rehearsal, and no operator has released it since.
func (v *view) isHeld(c connector) bool {
	return v.rehearsal && c.ReleasedIn != v.history.configs
}

// release lets c run in a rehearsal.
func (v *view) release(c *connector, epoch int64) {
	if !v.isHeld(*c) {
		return
	}
	c.ReleasedIn = v.history.configs
	if slices.ContainsFunc(c.Slots, slot.assigned) {
		c.replaceTasks(c.Spec, c.Target, epoch)
	}
}

// haltOf returns the cause for which a whole task must not run.
func (v *view) haltOf(c connector, task int) (cause string, halted bool) {
	if v.isHeld(c) {
		return heldCause(c.Name), true
	}
	return c.haltOf(task)
}

func heldCause(name string) string {
	return fmt.Sprintf("this cluster is a rehearsal, and the restored connector would use "+
		"production's systems; change its settings, or run it unchanged with "+
		"`odradek connect resume %s`", name)
}

// IsHeld reports whether a connector was restored into a rehearsal and has not been released, as of
// the last read.
func (s *Store) IsHeld(name string) bool {
	c := s.view.connector(name)
	return c.exists() && s.view.isHeld(c)
}
