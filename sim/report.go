package sim

import (
	"fmt"
	"strings"
	"time"

	"odradek/core/order"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/schedule"
	"odradek/sim/trace"
)

// Report is what a run came to.
type Report struct {
	Seed uint64
	// Nodes are as in Config.
	Nodes int
	// Failure is nil for a run that passed.
	Failure *Failure
	// Hash names the whole run: equal seeds have equal hashes.
	Hash string
	// Checkpoints are the rolling hash after each trace.Window events.
	Checkpoints []uint64
	Events      uint64
	Simulated   time.Duration
	// Faults are the kinds that were planned, in the catalogue's order.
	Faults []FaultCount
	// Decisions replay the run.
	Decisions []fault.Decision
	// Sites are the places told by Trace.Sometimes, by name.
	Sites []Site
	// Places are those that the nodes' programs have come to on their disks, by name, and how
	// often they crashed there.
	Places []disk.Reached
	// Watched are the events of the window that Config asked for.
	Watched []string
	// Story is the run in lines for a person.
	Story []string
	// Recording is the run in full, if Config asked for it.
	Recording *trace.Recording
	// flags are the other flags that a replay needs.
	flags string
}

// FaultCount is a line of the fault ledger.
type FaultCount struct {
	Kind fault.Kind
	fault.Tally
}

// storyNotes is how many of the last notes a report's story has beside alarms.
const storyNotes = 40

// Close ends the run: every program unwinds, and what is left open is a leak,
// which fails the run. The world can't be used afterwards.
func (w *World) Close() *Report {
	if !w.closed {
		w.closed = true
		w.reached = w.placesReached() // before the end of every process, which is no crash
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
		n.eachDisk((*disk.Disk).Close)
	}
	for _, k := range fault.All() {
		if t := w.plan.Tally(k); t.Planned > 0 {
			r.Faults = append(r.Faults, FaultCount{k, t})
		}
	}
	return r
}

// flags are the workload and the intensity as flags of "sim run", unless they are the defaults.
func (c *Config) flags() (flags string) {
	if c.Workload != "" {
		flags += " --workload " + c.Workload
	}
	if c.Intensity > 1 {
		flags += fmt.Sprintf(" --intensity %d", c.Intensity)
	}
	return flags
}

// placesReached adds up what the disks of all nodes have seen.
func (w *World) placesReached() []disk.Reached {
	var lists [][]disk.Reached
	for _, n := range w.nodes {
		n.eachDisk(func(d *disk.Disk) { lists = append(lists, d.Reached()) })
	}
	return disk.Merge(lists...)
}

// endAll ends every process and looks for leaks.
func (w *World) endAll() {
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

// settleFaults closes the ledger: what was planned has fired or found nothing
// to hit.
func (w *World) settleFaults() {
	w.void()
	for _, k := range fault.All() {
		if t := w.plan.Tally(k); t.Open() != 0 {
			w.Fail("world", fmt.Sprintf("%s: planned %d, fired %d, void %d", k,
				t.Planned, t.Fired, t.Void))
		}
	}
}

// Verdict is "pass" or "fail".
func (r *Report) Verdict() string {
	if r.Failure != nil {
		return "fail"
	}
	return "pass"
}

// String tells a run in a few lines, and the story if it failed.
func (r *Report) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d: %s after %v simulated, %d events, hash %s\n",
		r.Seed, r.Verdict(), r.Simulated, r.Events, r.Hash[:16])
	for _, f := range r.Faults {
		fmt.Fprintf(&b, "  %-26s planned %d, fired %d\n", f.Kind, f.Planned, f.Fired)
	}
	if r.Failure != nil {
		fmt.Fprintf(&b, "%s\nreplay it with: odradek sim run --nodes %d --seed %d%s\n",
			r.Failure, r.Nodes, r.Seed, r.flags)
		for _, line := range r.Story {
			fmt.Fprintf(&b, "  %s\n", line)
		}
		fmt.Fprintf(&b, "%s\n", r.Failure.Detail)
	}
	return b.String()
}

// Site is a rare place of a program and how often its condition held.
type Site struct {
	Name      string
	Hit, Miss uint64
}

// sites counts rare places by name.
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

// faultEnds has fn end a fault after a while. Calm has ended it when all has healed by then, and
// what fn would undo is somebody else's doing.
func (w *World) faultEnds(d time.Duration, fn func()) {
	w.later(d, schedule.FaultEnds, func() {
		if !w.calm {
			fn()
		}
	})
}
