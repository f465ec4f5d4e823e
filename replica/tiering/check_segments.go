package tiering

import (
	"cmp"
	"errors"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// checksMax is how many remote segments a round checks, unless one local segment needs more.
const checksMax = 1024

// checkSegments checks that the bucket has the local records below an offset, and stores lost
// segments again. It returns how far it has checked.
func (p *partition) checkSegments(t *task.Task, m *remote.Manifest, end kafka.Offset) (
	checked kafka.Offset, err error) {
	bucket, count := p.manager.bucket, 0
	walkErr := bucket.Walk(t, m, p.Log.LocalStartOffset(), func(e remote.Entry) remote.Step {
		if e.Level > 0 {
			return remote.Enter
		}
		if err = bucket.Check(t, m, e); errors.Is(err, env.ErrNotExist) {
			err = p.storeAgain(t, m, e, err)
		}
		checked, count = min(e.End, end), count+1
		if err != nil || checked == end || count >= checksMax && p.Log.CanOffload(checked) {
			return remote.Stop
		}
		return remote.Enter
	})
	if errors.Is(walkErr, env.ErrNotExist) {
		walkErr = cmp.Or(p.checkCurrent(t, m), walkErr)
	}
	return checked, cmp.Or(err, walkErr)
}

// checkCurrent returns an error if a manifest has been replaced or is being purged, which would
// explain a missing object.
func (p *partition) checkCurrent(t *task.Task, m *remote.Manifest) error {
	if _, err := p.checkOwner(t, true); err != nil {
		return err
	}
	current, err := p.readManifest(t)
	if err == nil && !current.SameCommit(m) {
		return errChanged
	}
	return err
}

// storeAgain rebuilds a lost segment from the local log. It returns lost if the log cannot give the
// same object.
func (p *partition) storeAgain(t *task.Task, m *remote.Manifest, e remote.Entry, lost error) error {
	if err := p.checkCurrent(t, m); err != nil {
		return err
	} else if e.Base < p.Log.LocalStartOffset() {
		return lost
	}
	manager := p.manager
	manager.transfers.Acquire(t, "other transfers")
	defer manager.transfers.Release()
	s, _, err := p.readSegment(t, e.Base, e.End, int(e.Bytes))
	if err == nil && e.HasProducers {
		s.Producers, err = p.producersAt(t, e.End)
	}
	if err != nil {
		return err
	}
	u := manager.bucket.Reproduce(t, s, e)
	if u == nil {
		return lost
	}
	if _, err = manager.bucket.Put(t, m, u); err == nil {
		manager.World.Log.Warn("stored a lost remote segment again", p.LogAttrs("object", m.Key(e.Name),
			"remedy", "find out what deletes objects, and run `odradek remote verify "+p.Topic+"`")...)
	}
	return err
}
