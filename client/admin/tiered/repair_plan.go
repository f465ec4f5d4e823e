package tiered

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
)

// RepairAction is what a repair does with a range of offsets.
type RepairAction string

// The actions.
const (
	// RepairRelist lists intact segments again, whose page or manifest is lost.
	RepairRelist RepairAction = "relist"
	// RepairCopy uploads the records from a replica.
	RepairCopy RepairAction = "copy"
	// RepairDiscard replaces the records by a gap.
	RepairDiscard RepairAction = "discard"
	// RepairExpire is RepairDiscard for records that are deleted anyway.
	RepairExpire RepairAction = "expire"
)

// RepairStep repairs the offsets [Base, End).
type RepairStep struct {
	Base, End kafka.Offset
	Action    RepairAction
	// segments are those to list again.
	segments []*remote.Upload
}

// patch is a contiguous run of steps, which one commit applies.
type patch struct {
	// objects are the damaged entries that the steps replace. Without any, they extend the manifest.
	objects []remote.Entry
	steps   []RepairStep
}

// RepairPlan is the repair of a partition's objects.
type RepairPlan struct {
	RepairPartition
	// NewManifest is set if the manifest is lost.
	NewManifest bool

	manifest *remote.Manifest
	patches  []patch
	// served is set if a leader has returned logStart and localStart.
	served               bool
	logStart, localStart kafka.Offset
}

// Steps returns the steps in the order of their offsets.
func (p *RepairPlan) Steps() (all []RepairStep) {
	for _, one := range p.patches {
		all = append(all, one.steps...)
	}
	return all
}

// PlanRepair finds what remains of the records in a partition's faults. It ignores archived objects
// and those of a later format, and changes nothing.
func (p *RepairPartition) PlanRepair(t *task.Task, faults []Fault) (*RepairPlan, error) {
	plan := &RepairPlan{RepairPartition: *p}
	plan.Running = slices.Clone(p.Running) // read reorders it
	var objects []remote.Entry
	for _, f := range faults {
		intact := errors.Is(f.Err, env.ErrArchived) || errors.Is(f.Err, remote.ErrFormat)
		if f.Object.End > 0 && !intact {
			objects = append(objects, f.Object)
		}
	}
	err := plan.inspect(t)
	if err == nil && !plan.NewManifest {
		err = plan.replace(t, objects)
	}
	if err == nil {
		err = plan.extend(t)
	}
	if err != nil {
		return nil, fmt.Errorf("plan the repair of %v: %w", p, err)
	}
	discards := func(s RepairStep) bool { return s.Action == RepairDiscard }
	if slices.ContainsFunc(plan.Steps(), discards) {
		plan.checkDisks(t)
	}
	return plan, nil
}

// inspect reads the leader's offsets, and then the manifest, which must cover them.
func (p *RepairPlan) inspect(t *task.Task) (err error) {
	if err := p.checkStored(t); err != nil {
		return err
	}
	p.localStart, err = p.offset(t, kafka.EarliestLocalTimestamp)
	if err == nil {
		p.logStart, err = p.offset(t, kafka.EarliestTimestamp)
	}
	p.served = err == nil
	if isOffline(err) || errors.Is(err, kafka.ErrNotLeaderOrFollower) {
		p.logStart, p.localStart = 0, 0
		p.Down = append(p.Down, p.Running...)
		p.Running = nil
	} else if err != nil {
		return err
	}
	p.manifest, p.NewManifest, err = p.Client.Bucket.ManifestOrBlank(t, p.ID)
	if err == nil && p.NewManifest {
		p.manifest.Mirror, err = p.isMirror(t)
	}
	return err
}

// isMirror reports whether the topic's configs make it stay local in full.
func (p *RepairPlan) isMirror(t *task.Task) (bool, error) {
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceName: p.Topic,
		ResourceType: kmsg.ConfigResourceTypeTopic}}
	r, err := send[*kmsg.DescribeConfigsResponse](t, p.Client, kafka.NoBroker, q)
	if err != nil {
		return false, err
	}
	if len(r.Resources) != 1 {
		return false, errIncompleteResponse
	}
	values := map[string]string{}
	for _, c := range r.Resources[0].Configs {
		if c.Value != nil {
			values[c.Name] = *c.Value
		}
	}
	compacted := strings.Contains(values[config.CleanupPolicy], config.CleanupCompact)
	untiered := !strings.EqualFold(values[config.RemoteStorageEnable], "true")
	return (compacted || untiered) && p.localStart <= p.logStart,
		codeError(r.Resources[0].ErrorCode, r.Resources[0].ErrorMessage)
}

// replace plans for damaged segments and pages.
func (p *RepairPlan) replace(t *task.Task, objects []remote.Entry) error {
	m := p.manifest
	if m.Mirror && p.served && len(objects) > 0 {
		p.copyMirror(objects, m.Start, objects[len(objects)-1].End)
		return nil
	}
	for _, e := range objects {
		var found []*remote.Upload
		var err error
		if e.Level > 0 {
			found, err = p.Client.Bucket.Survivors(t, m.Next(m.Writer), e.Base, e.End, p.Client.Now())
		}
		if err == nil && e.End > m.Start {
			err = p.cover(t, []remote.Entry{e}, max(e.Base, m.Start), e.End, found)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyMirror plans to replace the beginning of a mirror by the leader's log. A copy of only the
// damaged offsets could lack an expired tombstone, and so revive the value of an earlier segment.
func (p *RepairPlan) copyMirror(objects []remote.Entry, base, end kafka.Offset) {
	p.Running = []kafka.BrokerID{p.leader} // each replica is compacted differently
	one := patch{objects: objects}
	one.add(RepairStep{Base: base, End: min(end, p.logStart), Action: RepairExpire})
	one.add(RepairStep{Base: max(base, p.logStart), End: end, Action: RepairCopy})
	p.patches = append(p.patches, one)
}

// extend plans for a manifest that is lost, or that ends before the leader's local log.
func (p *RepairPlan) extend(t *task.Task) error {
	m := p.manifest
	if !p.NewManifest && p.localStart <= max(m.End, p.logStart) {
		return nil
	}
	found, err := p.Client.Bucket.Survivors(t, m, m.End, math.MaxInt64, p.Client.Now())
	if err != nil {
		return err
	}
	for len(found) > 0 && found[0].Entry.End <= p.logStart {
		found = found[1:]
	}
	if p.NewManifest {
		m.Restart(p.logStart)
		if len(found) > 0 && (!p.served || found[0].Entry.Base < p.logStart) {
			m.Restart(found[0].Entry.Base)
		}
	}
	end := p.localStart
	if len(found) > 0 {
		end = max(end, found[len(found)-1].Entry.End)
	}
	if m.Mirror && p.served && p.NewManifest {
		m.Restart(p.logStart)
		p.copyMirror(nil, m.End, end)
		return nil
	}
	return p.cover(t, nil, m.End, end, found)
}

// cover adds a patch for the offsets [base, end), around the segments that were found there.
func (p *RepairPlan) cover(t *task.Task, objects []remote.Entry, base, end kafka.Offset,
	found []*remote.Upload) error {
	one := patch{objects: objects}
	for _, u := range found {
		if err := p.search(t, &one, base, u.Entry.Base); err != nil {
			return err
		}
		one.add(RepairStep{u.Entry.Base, u.Entry.End, RepairRelist, []*remote.Upload{u}})
		base = u.Entry.End
	}
	err := p.search(t, &one, base, end)
	p.patches = append(p.patches, one)
	return err
}

// search adds the steps for offsets that only replicas may have.
func (p *RepairPlan) search(t *task.Task, one *patch, base, end kafka.Offset) error {
	one.add(RepairStep{Base: base, End: min(end, p.logStart), Action: RepairExpire})
	for base = max(base, p.logStart); base < end; {
		f, err := p.read(t, base, end)
		step := RepairStep{Base: base, End: f.next, Action: RepairCopy}
		if err == nil && f.next == 0 {
			step.Action = RepairDiscard
			step.End, err = p.nextReadable(t, base, end)
		}
		if err != nil {
			return err
		}
		one.add(step)
		base = step.End
	}
	return nil
}

// nextReadable returns where a replica's local log starts after a lost offset, or else end.
func (p *RepairPlan) nextReadable(t *task.Task, lost, end kafka.Offset) (kafka.Offset, error) {
	readable := end
	for probe := end - 1; probe > lost; probe = lost + (readable-lost)/2 {
		f, err := p.read(t, probe, end)
		if err != nil {
			return 0, err
		}
		if f.next > 0 {
			readable = probe
		} else {
			lost = probe
		}
	}
	return readable, nil
}

// add appends a step, unless it is empty or continues the last one.
func (p *patch) add(s RepairStep) {
	if s.Base >= s.End {
		return
	}
	if len(p.steps) == 0 || p.steps[len(p.steps)-1].Action != s.Action {
		p.steps = append(p.steps, s)
		return
	}
	last := &p.steps[len(p.steps)-1]
	last.End = s.End
	last.segments = append(last.segments, s.segments...)
}
