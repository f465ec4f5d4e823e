package harness

import (
	"odradek/sim/fault"
	"odradek/sim/internal/directed"
	"odradek/sim/simobjects"
	"odradek/sim/trace"
)

// recordDirectedFaults makes the world count and show the faults that scenarios inject.
func (r *Run) recordDirectedFaults() {
	undeclared := func(who string, kind fault.Kind) {
		r.Violation("faults-declared", "A scenario declares the faults that it injects.", who,
			"the simulator injects %s outside a call of WithFaults for that kind", kind)
	}
	r.World.Trace().Directed = directed.New(r.Note, undeclared)
}

// Note adds a line to the run's story.
func (r *Run) Note(who, kind, subject string) {
	r.World.Trace().Alarm(trace.Note{At: r.World.Now(), Who: who, Kind: kind, Subject: subject})
}

// Note adds a line about the node to the run's story.
func (n *Node) Note(kind, subject string) { n.Run.Note(n.Name(), kind, subject) }

// WithFaults calls inject unless one of the kinds is disabled. Injecting a fault outside such a
// call fails every run, so no scenario can ignore --without. inject may run the world, but must not
// block a task.
func (r *Run) WithFaults(inject func(), kinds ...fault.Kind) {
	if r.Shape.Allows(kinds...) {
		r.World.Trace().Directed.Declare(fault.Set(0).With(kinds...), inject)
	}
}

// Maintain calls do, whose actions are not faults: they prepare files, or repair earlier damage. It
// must not run the world.
func (r *Run) Maintain(do func()) {
	defer r.World.Trace().Directed.Mute()()
	do()
}

// Inject records all that do does to the node as a single fault. It must not run the world.
func (n *Node) Inject(kind fault.Kind, subject string, do func()) {
	n.Run.World.Trace().Directed.Record(kind, n.Name(), subject)
	n.Run.Maintain(do)
}

// Bucket is an object store whose faults are recorded.
type Bucket struct {
	*simobjects.Bucket
	faults *directed.Ledger
}

// Tamper replaces an object, or removes it if data is nil.
func (b *Bucket) Tamper(key string, data []byte) {
	b.faults.Record(fault.ObjectsBadRead, "", key+" is damaged or removed")
	b.Bucket.Tamper(key, data)
}

// Begin starts an outage.
func (b *Bucket) Begin(o simobjects.Outage) (end func()) {
	const subject = "of the bucket"
	endOutage := b.Bucket.Begin(o)
	b.faults.Set(fault.ObjectsOutage, o.Node, subject, true)
	return func() {
		b.faults.Set(fault.ObjectsOutage, o.Node, subject, false)
		endOutage()
	}
}
