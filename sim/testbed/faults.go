package testbed

import (
	"math"
	"slices"
	"time"

	"odradek/core/task"
	"odradek/sim/chance"
	"odradek/sim/fault"
	simgateway "odradek/sim/gateway"
)

// These are the names of the instance faults. If a crash, pause or timeout is injected at a
// particular step of a gateway call (a simgateway.Point), that step's name is appended.
const (
	crash        = "instance.crash"
	pause        = "instance.pause"
	timeout      = "instance.timeout"
	restart      = "instance.restart"
	scaleIn      = "instance.scale-in"
	scaleOut     = "instance.scale-out"
	filesLost    = "files.lost"
	filesStale   = "files.stale"
	filesCorrupt = "files.corrupt"
	filesError   = "files.error"
)

// Events lists the testbed's own names in Report.Reached. A long campaign should reach them all.
func Events() []string {
	names := []string{crash, pause, restart, scaleIn, scaleOut, filesLost, filesStale, filesCorrupt,
		filesError, compacted, "commit.committed", "commit.aborted", "commit.fenced",
		"commit.unknown.committed", "commit.unknown.aborted"}
	for _, at := range simgateway.Points() {
		names = append(names, aimed(crash, at), aimed(pause, at), aimed(timeout, at))
	}
	return names
}

func aimed(kind string, at simgateway.Point) string { return kind + "." + string(at) }

// Faults reveal few bugs while there is no traffic, so the length of the fault phase is measured in
// units of progress rather than in time. Each tick adds progressPerTick units, or only one unit if
// no commit has succeeded for stallTime.
const (
	tick            = 50 * time.Millisecond
	stallTime       = 300 * time.Millisecond
	progressPerTick = 4
	progressEnd     = 80 * progressPerTick
)

// faults injects the instance faults, and limits the rate of cluster faults.
type faults struct {
	*Bed
	random      chance.Stream
	active      bool
	progress    int
	progressMax int
	operating   bool
	resumes     []func() // functions that end the pauses
}

// inject runs the fault phase, and then ends all faults.
func (f *faults) inject() {
	w := f.World
	w.Unleash(f.cluster.Machines()...)
	f.active, f.progressMax = true, math.MaxInt
	if f.Operation.Run != nil {
		f.operate()
	}
	for f.progress < f.end() && f.step() {
	}
	f.active = false
	for _, resume := range f.resumes {
		resume()
	}
	w.Calm()
	w.ResetSilentConnections()
}

// end returns the progress at which the fault phase ends.
func (f *faults) end() int { return progressEnd * f.config.Stretch }

// step runs one tick of the fault phase, and reports whether the run continues.
func (f *faults) step() bool {
	w := f.World
	if !w.RunFor(tick) {
		return false
	}
	for unit := range f.pace() {
		if !f.operating || unit%2 == 0 {
			f.progress = min(f.progress+1, f.progressMax)
		}
		w.RunAt(w.Now().Plus(f.random.Between(0, tick)), f.harmInstance)
	}
	return true
}

// operate runs Bed.Operation. Progress is slower meanwhile, and its last quarter is reserved for
// the time afterwards.
func (f *faults) operate() {
	start := f.end()/5 + int(f.operator.Below(uint64(f.end()/5)))
	due := func() bool { return f.progress >= start }
	if f.Operation.Held > 0 {
		due = f.fed
	}
	f.progressMax = f.end() * 3 / 4
	if f.require("produce the input", due); !f.Failed() {
		f.operating = true
		f.Operation.Run()
	}
	f.operating, f.progressMax = false, math.MaxInt
}

// pace adapts the cluster faults to the program's progress. While commits are stalled, it suspends
// new outages, and it ends current ones if the stall is long. It returns the units of progress for
// this tick.
func (f *faults) pace() int {
	if f.disaster.calm {
		return 1
	}
	w := f.World
	stalled := w.Now().Since(f.lastCommit)
	if f.lastCommit > 0 && stalled < stallTime {
		w.Plan().Suspend(0)
		return progressPerTick
	}
	outages := fault.Set(0).With(fault.NodeAfterTransition, fault.NodeLostAtWrite)
	for _, k := range fault.All() {
		if k.Describe().Moment == fault.Scheduled {
			outages = outages.With(k)
		}
	}
	if stalled > SessionTimeout+stallTime {
		// suspend all faults, or crashes during recovery could stall commits for the whole run
		outages = fault.Everything()
	}
	w.Plan().Suspend(outages)
	if stalled > TransactionTimeout && stalled%TransactionTimeout < tick {
		w.Relieve()
	}
	return 1
}

// enabled reports whether a kind of fault is enabled in this run. Each seed disables about a third
// of the kinds.
func (f *faults) enabled(kind string) bool {
	swarm := f.random.Fork(kind)
	return !swarm.OneIn(3)
}

// shouldInject decides whether a fault happens now, and records it if so.
func (f *faults) shouldInject(in *instance, kind string, oneIn uint64) bool {
	if !f.active || !f.random.OneIn(oneIn*uint64(f.config.Stretch)) || !f.enabled(kind) {
		return false
	}
	f.note(in.node.Name(), kind)
	return true
}

// harmInstance may inject a fault into a random instance. It is called once per unit of progress.
func (f *faults) harmInstance() {
	const oneIn = progressEnd / 2
	in := f.instances[f.random.Below(uint64(len(f.instances)))]
	isOther := func(other *instance) bool { return other != in && other.wanted }
	switch {
	case !in.wanted:
		if in.wanted = f.shouldInject(in, scaleOut, oneIn/3); in.wanted {
			in.node.Start()
		}
	case !in.node.Up():
	case f.shouldInject(in, crash, oneIn):
		f.exit(in, f.random.OneIn(2))
	case f.shouldInject(in, pause, oneIn):
		f.pause(in)
	case f.shouldInject(in, restart, oneIn):
		in.terminate()
	case slices.ContainsFunc(f.instances, isOther) && f.shouldInject(in, scaleIn, oneIn):
		in.wanted = false
		in.terminate()
	}
}

// atPoint implements simgateway.Options.Inject. It may crash or pause the process at this step of a
// gateway call, or return true to make the step time out.
func (f *faults) atPoint(p *Process, t *task.Task, at simgateway.Point) (timesOut bool) {
	const oneIn = 100
	if !f.interrupt(p.instance, at, oneIn) {
		return f.shouldInject(p.instance, aimed(timeout, at), oneIn)
	}
	t.Sleep(time.Microsecond) // a crash or pause takes effect when the task blocks
	return false
}

// interrupt may crash or pause an instance, and reports whether it did.
func (f *faults) interrupt(in *instance, at simgateway.Point, oneIn uint64) bool {
	switch {
	case f.shouldInject(in, aimed(crash, at), oneIn):
		f.exit(in, f.random.OneIn(2))
	case f.shouldInject(in, aimed(pause, at), oneIn):
		f.pause(in)
	default:
		return false
	}
	return true
}

// pause freezes a process, usually until its session has expired, which makes it a zombie.
func (f *faults) pause(in *instance) {
	resume := in.node.Pause()
	f.resumes = append(f.resumes, resume)
	d := f.random.Between(SessionTimeout/2, TransactionTimeout+SessionTimeout/2)
	f.World.RunAt(f.World.Now().Plus(d), resume)
}
