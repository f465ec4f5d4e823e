package tiered

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
)

// A repair commits under the manifest's own writer, so the leader continues after one conflict. If
// the leader commits first, it may delete the repair's objects as orphans, so a new attempt uploads
// them again.
//
// If the last segment is replaced, its producer state is lost. A replica that starts there does not
// detect a retry of an earlier batch.

// conflictsMax limits the attempts at a patch.
const conflictsMax = 10

var errOutdated = errors.New("the partition has changed; run the command again")

// Record has the controller record the plan's losses. Call it before Apply.
func (p *RepairPlan) Record(t *task.Task) error {
	for _, s := range p.Steps() {
		if s.Action != RepairDiscard {
			continue
		}
		if err := p.accept(t, ancestry.Loss{Start: int64(s.Base), End: int64(s.End)}); err != nil {
			return fmt.Errorf("record the loss in %v: %w", p, err)
		}
	}
	return nil
}

// Apply carries out the steps. It never discards other records than the plan does.
func (p *RepairPlan) Apply(t *task.Task) error {
	// An extension is the last patch, and needs the manifest to be unchanged.
	for _, one := range slices.Backward(p.patches) {
		var err error
		if len(one.objects) == 0 {
			err = p.append(t, one)
		} else {
			err = p.splice(t, one)
			for i := 1; i < conflictsMax && errors.Is(err, env.ErrConflict); i++ {
				err = p.splice(t, one)
			}
		}
		if errors.Is(err, env.ErrConflict) {
			err = fmt.Errorf("%w: %w", err, errOutdated)
		}
		if err != nil {
			return fmt.Errorf("repair %v: %w", p, err)
		}
	}
	return nil
}

// append extends the manifest that the plan has read.
func (p *RepairPlan) append(t *task.Task, one patch) error {
	bucket, next := p.Client.Bucket, p.manifest
	var epochs []remote.EpochStart
	if p.served { // the leader compares its epochs with those of a gap too
		var err error
		if epochs, err = p.epochsFrom(t, next.End); err != nil {
			return err
		}
	}
	like := remote.Entry{MaxTimestamp: p.Client.Now()}
	for _, s := range one.steps {
		for _, e := range epochs {
			if s.Action != RepairRelist && e.Start < s.End && e.Epoch > next.EpochAt(s.End) {
				e.Start = max(e.Start, s.Base)
				next.Epochs = append(next.Epochs, e)
			}
		}
		uploads, err := p.store(t, next, s, like)
		if err != nil {
			return err
		}
		for _, u := range uploads {
			if err := bucket.Append(t, next, u); err != nil {
				return err
			}
			like = u.Entry
		}
	}
	if next.Mirror { // a restored log has other bytes than its segments
		next.LastBatch = 0
	}
	if p.NewManifest {
		return p.commitNew(t, next)
	}
	return bucket.Commit(t, next)
}

// commitNew replaces a lost manifest. It deletes the objects that are not listed again, because a
// broker would use its copy of the old manifest for as long as a corrupt one exists.
func (p *RepairPlan) commitNew(t *task.Task, next *remote.Manifest) error {
	bucket := p.Client.Bucket
	if err := bucket.Trim(t, next, p.logStart); err != nil {
		return err
	}
	if err := bucket.Commit(t, next); err != nil {
		return err
	}
	_, _, err := bucket.DeleteOrphans(t, next, next.Writer, next.End-1)
	if errors.Is(err, env.ErrConflict) {
		return nil // the leader has committed, and deletes them later
	}
	return err
}

// splice replaces damaged objects in the current manifest.
func (p *RepairPlan) splice(t *task.Task, one patch) error {
	bucket, like := p.Client.Bucket, one.objects[len(one.objects)-1]
	m, err := bucket.Manifest(t, p.ID)
	if err != nil {
		return err
	}
	if m.ID() != p.ID {
		return errOutdated
	}
	live, err := bucket.Refers(t, m, like.Name)
	if err == nil && live {
		err = p.commitSteps(t, m.Next(m.Writer), one.steps, like)
	}
	if err != nil {
		return err
	}
	// A broker reads the manifest again if an object is missing, but not if it is corrupt.
	keys := []string{m.Key(like.Name)}
	if live {
		for _, e := range one.objects[:len(one.objects)-1] {
			keys = append(keys, m.Key(e.Name))
		}
	}
	return bucket.DeleteAll(t, keys)
}

func (p *RepairPlan) commitSteps(t *task.Task, next *remote.Manifest, steps []RepairStep,
	corrupt remote.Entry) error {
	bucket := p.Client.Bucket
	if corrupt.Level > 0 {
		corrupt.Writer = remote.Writer{} // that of a page may be later than those of its segments
	} else if _, err := bucket.Download(t, next, corrupt, nil); err == nil {
		return errOutdated // the object was put back
	} else if !IsCorruption(err) {
		return err
	}
	var run []remote.Entry
	for _, s := range steps {
		uploads, err := p.store(t, next, s, corrupt)
		if err != nil {
			return err
		}
		for _, u := range uploads {
			run = append(run, u.Entry)
		}
	}
	if err := bucket.Splice(t, next, run); err != nil {
		return err
	}
	return bucket.Commit(t, next)
}

// store returns the segments of a step. New ones get the writer and the age of an entry.
func (p *RepairPlan) store(t *task.Task, m *remote.Manifest, s RepairStep, like remote.Entry) (
	uploads []*remote.Upload, _ error) {
	switch s.Action {
	case RepairRelist:
		return s.segments, nil
	case RepairDiscard, RepairExpire:
		name := remote.Name{Base: s.Base, End: s.End, Writer: like.Writer}
		u, err := p.Client.Bucket.PutGap(t, m, name, like.Newest())
		return []*remote.Upload{u}, err
	}
	for base := s.Base; base < s.End; {
		u, err := p.copySegment(t, m, base, s.End, like)
		if err != nil {
			return nil, err
		}
		uploads = append(uploads, u)
		base = u.Entry.End
	}
	return uploads, nil
}

// copySegment uploads the first records in [base, end) from the replicas.
func (p *RepairPlan) copySegment(t *task.Task, m *remote.Manifest, base, end kafka.Offset,
	like remote.Entry) (*remote.Upload, error) {
	all := fetched{next: base}
	for all.next < end && len(all.batches) < remote.SegmentBytes {
		f, err := p.read(t, all.next, end)
		if err != nil {
			return nil, err
		}
		if f.next == 0 {
			return nil, fmt.Errorf("no replica serves offset %d: %w", all.next, errOutdated)
		}
		all.batches = append(all.batches, f.batches...)
		all.aborted = append(all.aborted, f.aborted...)
		all.next = f.next
	}
	u, err := p.Client.Bucket.Prepare(t, all.segment(), base, like.Writer, like.Newest())
	if err != nil {
		return nil, err
	}
	if !m.Admits(u) {
		return nil, fmt.Errorf("the replicas differ from the bucket at offset %d; see the leader's log",
			u.Entry.End-1)
	}
	_, err = p.Client.Bucket.Put(t, m, u)
	return u, err
}
