package sim

import (
	"fmt"
	"strings"
	"time"

	"odradek/core/base/readable"
	"odradek/core/base/units"
	"odradek/core/order"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
	"odradek/sim/trace"
)

// Report is the outcome of a run.
type Report struct {
	Seed uint64
	// Nodes is Config.Nodes, but at least 1.
	Nodes int
	// Failure is nil for a run that passed.
	Failure *Failure
	// Hash identifies the run. Equal seeds produce equal hashes.
	Hash string
	// Checkpoints holds the value of the rolling hash after every window of trace.Window events.
	Checkpoints []uint64
	Events      uint64
	Simulated   time.Duration
	// Faults counts the planned faults by kind, in the order of fault.All.
	Faults []FaultCount
	// Decisions reproduce the run when passed as Config.Replay.
	Decisions []fault.Decision
	// Names holds the name of each node, indexed by Decision.Node.
	Names []string
	// Sites are the Trace.Sometimes counters, sorted by name.
	Sites []Site
	// Places lists the disk places that the programs reached, sorted by name, with crash counts.
	Places []disk.Reached
	// Watched holds the events between Config.WatchFrom and Config.WatchTo.
	Watched []string
	// Story is a human-readable log of the run.
	Story []string
	// Recording is the full record of the run, if Config.Record is set.
	Recording *trace.Recording
	// flags are the "sim run" flags that a replay needs besides --nodes and --seed.
	flags string
}

// FaultCount holds the counters of one fault kind.
type FaultCount struct {
	Kind fault.Kind
	fault.Tally
	// Directed is how many of the planned and fired faults a campaign's scenarios injected. They
	// are not among the decisions.
	Directed int64
}

// storyNotes is the number of most recent program events that Report.Story keeps. Faults and other
// world events (alarms) do not count towards this limit.
const storyNotes = 40

// Close ends the run and stops every program. A file or connection left open fails the run. The
// world cannot be used afterwards.
func (w *World) Close() *Report {
	if !w.closed {
		w.closed = true
		w.reached = w.placesReached() // before endAll, whose kills must not count as crashes
		w.endAll()
		w.settleFaults()
	}
	r := &Report{
		Seed: w.config.Seed, Nodes: max(1, w.config.Nodes), Failure: w.failure, Hash: w.Trace().Sum(),
		Checkpoints: w.Trace().Checkpoints(), Events: w.Trace().Events(),
		Simulated: time.Duration(w.Now()), Decisions: w.plan.Made(),
		Sites: w.sites.sorted(), Story: w.Trace().Story(storyNotes),
		Watched: w.Trace().Watched(), Places: w.reached, flags: w.config.flags(),
	}
	r.Recording = w.Trace().Recording
	r.Recording.Close()
	for _, n := range w.nodes {
		r.Names = append(r.Names, n.name)
		n.eachDisk((*disk.Disk).Close)
	}
	for _, k := range fault.All() {
		count := FaultCount{Kind: k, Tally: w.plan.Tally(k), Directed: w.directed().Count(k)}
		count.Planned += count.Directed
		count.Fired += count.Directed
		if count.Planned > 0 {
			r.Faults = append(r.Faults, count)
		}
	}
	return r
}

// flags returns the "sim run" flags for a non-default workload, scenario, intensity and settings.
func (c *Config) flags() (flags string) {
	if c.Workload != "" {
		flags += " --workload " + c.Workload
	}
	if c.Scenario != "" {
		flags += " --scenario " + c.Scenario
	}
	if c.Intensity > 1 {
		flags += fmt.Sprintf(" --intensity %d", c.Intensity)
	}
	for _, setting := range c.Settings {
		flags += " --set " + setting
	}
	return flags
}

// placesReached merges the places reached on all disks.
func (w *World) placesReached() []disk.Reached {
	var lists [][]disk.Reached
	for _, n := range w.nodes {
		n.eachDisk(func(d *disk.Disk) { lists = append(lists, d.Reached()) })
	}
	return disk.Merge(lists...)
}

// endAll kills every process and checks for leaks.
func (w *World) endAll() {
	defer w.directed().Mute()()
	for _, n := range w.nodes {
		w.guard(n.Kill)
		open := 0
		n.eachDisk(func(d *disk.Disk) { open += d.Open() })
		if open > 0 {
			w.failFor(ruleLeak, n.name, fmt.Sprintf("%d files are still open after the run", open))
		}
		if open := n.host.Connections(); open > 0 {
			w.failFor(ruleLeak, n.name, fmt.Sprintf("%d connections are still open after the run", open))
		}
	}
}

// settleFaults checks that every planned fault either fired or was recorded as having no effect
// (void).
func (w *World) settleFaults() {
	w.voidPendingFaults()
	for _, k := range fault.All() {
		if t := w.plan.Tally(k); t.Open() != 0 {
			w.Fail("world", fmt.Sprintf("%s: planned %d, fired %d, void %d", k,
				t.Planned, t.Fired, t.Void))
		}
	}
}

// Verdict returns "pass" or "fail".
func (r *Report) Verdict() string {
	if r.Failure != nil {
		return "fail"
	}
	return "pass"
}

// String summarises the run. For a failed run it includes the event log.
func (r *Report) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d: %s after %s simulated, %s, hash %s\n", r.Seed, r.Verdict(),
		units.Elapsed(r.Simulated), units.Plural(int64(r.Events), "event"), r.Hash[:16])
	for _, f := range r.Faults {
		fmt.Fprintf(&b, "  %-26s planned %d, fired %d\n", f.Kind, f.Planned, f.Fired)
	}
	if r.Failure != nil {
		fmt.Fprintf(&b, "%s\nreplay it with: odradek sim run --nodes %d --seed %d%s\n",
			readable.Text(r.Failure.Error()), r.Nodes, r.Seed, r.flags)
		for _, line := range r.Story {
			fmt.Fprintf(&b, "  %s\n", line)
		}
		fmt.Fprintf(&b, "%s\n", readable.Text(r.Failure.Detail))
	}
	return b.String()
}

// Site counts how often the condition of a Trace.Sometimes call held.
type Site struct {
	Name      string
	Hit, Miss uint64
}

// Sometimes counts a coverage site, like env.Trace.Sometimes, for code that runs on no node.
func (w *World) Sometimes(site string, hit bool) { w.sites.count(site, hit) }

// sites holds the Site counters by name.
type sites struct {
	byName map[string]*Site
}

func (s *sites) count(name string, hit bool) {
	site := s.byName[name]
	if site == nil {
		if s.byName == nil {
			s.byName = map[string]*Site{}
		}
		site = &Site{Name: name}
		s.byName[name] = site
	}
	if hit {
		site.Hit++
	} else {
		site.Miss++
	}
}

func (s *sites) sorted() []Site {
	list := make([]Site, 0, len(s.byName))
	for _, site := range s.byName {
		list = append(list, *site)
	}
	order.Sort(list, func(a, b Site) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// faultEnds schedules fn to end a fault after d. fn is skipped after Calm, because Calm has already
// ended the fault and fn might undo an unrelated later change.
func (w *World) faultEnds(d time.Duration, fn func()) {
	w.later(d, schedule.FaultEnds, func() {
		if !w.calm {
			fn()
		}
	})
}
