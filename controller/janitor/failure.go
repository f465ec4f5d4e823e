package janitor

import (
	"errors"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
)

// The pause before a retry doubles from retryPauseMin to retryPauseMax.
const retryPauseMin, retryPauseMax = 250 * time.Millisecond, 30 * time.Second

var (
	// errUnused means that the cluster neither owns the bucket nor needs it.
	errUnused = errors.New("the cluster does not use the bucket")
	// errOutdated means that the term has ended, or that the next pass must check the owner first.
	errOutdated = errors.New("the controller's view of the bucket is outdated")
)

// rejection is a state of the bucket that only an operator can resolve.
type rejection struct{ message, cause, remedy string }

func (r *rejection) Error() string { return r.cause }

// failure is the latest error of a piece of work, and its backoff. The zero value is a success.
type failure struct {
	err     error
	pause   time.Duration
	retryAt kafka.Instant
}

// blocks reports whether the work must wait. A metadata change may have resolved a refusal.
func (f *failure) blocks(now kafka.Instant, changed bool) bool {
	_, rejected := errors.AsType[*rejection](f.err)
	return now < f.retryAt && !(rejected && changed)
}

// isFault is false for the errors of a race, which the next attempt resolves.
func (f *failure) isFault() bool {
	race := errors.Is(f.err, env.ErrConflict) || errors.Is(f.err, errOutdated)
	return f.err != nil && (!race || f.pause == retryPauseMax)
}

func (m *term) isFailing() bool {
	return m.failure.isFault() || m.backup.failure.isFault() || m.backup.old.failure.isFault() ||
		slices.ContainsFunc(m.directories, func(d *directory) bool { return d.failure.isFault() })
}

// note records the result of a piece of work, and logs each kind of failure once.
func (m *term) note(f *failure, err error) {
	if err == nil {
		*f = failure{}
		return
	}
	f.err, f.pause = err, min(max(2*f.pause, retryPauseMin), retryPauseMax)
	f.retryAt = m.World.Loop.Now().Plus(f.pause)
	if !f.isFault() || m.image() == nil {
		return
	}
	message, remedy := explain(err)
	key, log := message, m.World.Log.Error
	if r, rejected := errors.AsType[*rejection](err); rejected {
		key = r.cause
	} else if remote.IsOutage(err) {
		log = m.World.Log.Warn
	}
	if !m.logged[key] {
		m.logged[key] = true
		log(message, "error", err, "remedy", remedy)
	}
}

func explain(err error) (message, remedy string) {
	r, rejected := errors.AsType[*rejection](err)
	switch {
	case rejected:
		return r.message, r.remedy
	case errors.Is(err, remote.ErrNoConditions):
		return "remote storage does not support conditional writes, so nothing is uploaded",
			"upgrade the object store, or set " + config.RemoteStorageURL + " to one that supports them"
	case errors.Is(err, env.ErrDenied):
		return "remote storage rejects the controller's requests", "check that the bucket in " +
			config.RemoteStorageURL + " exists, and that the credentials may get, put, list and delete"
	case errors.Is(err, env.ErrNoSpace):
		return "remote storage is full",
			"add space, lower the retention of a tiered topic, or delete one and run " +
				"`odradek remote purge TOPIC`"
	case remote.IsOutage(err):
		return "the controller cannot reach remote storage",
			"check the object store and the network; the controller keeps retrying"
	case errors.Is(err, remote.ErrFormat):
		return "remote storage was written by a later release", "upgrade this node"
	}
	return "the controller cannot update remote storage",
		"check the objects with `odradek remote verify TOPIC`; the controller keeps retrying"
}
