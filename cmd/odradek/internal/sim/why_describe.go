package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/sim"
	"odradek/sim/fault"
	"odradek/sim/story"
	"odradek/sim/trace"
)

// whyNeeds describes the smallest subset of a run's decisions that was found to cause its failure.
type whyNeeds struct {
	// Minimal reports that the search found no failing replay without any one of the faults or
	// clients. If it is false, the search was cut short.
	Minimal bool
	// Repeats are the replays of the subset with new latencies. There are none unless it is Minimal.
	Repeats whyPoint
	// Directed counts the faults that scenarios injected into its run. They cannot be omitted.
	Directed int64
	// Faults are in the order of whyFault.At. The original run had FaultsBefore.
	Faults       []whyFault
	FaultsBefore int
	// Clients are the clients whose operations remain. The original run had ClientsBefore.
	Clients       []string
	ClientsBefore int
}

// whyFault describes a fault of the original run.
type whyFault struct {
	Kind fault.Kind
	// Chosen is the time of the decision. At is when the fault took effect, if that is known, and
	// otherwise equals Chosen. It is later for a fault that waits, such as a crash at a disk write.
	Chosen, At kafka.Instant
	// Node lists the affected nodes, or is empty if they are unknown.
	Node string
	// Text is the fault's name and parameters.
	Text string
	// With and Without are the replays of the subset with and without the fault, under new latencies.
	With, Without whyPoint
}

// Confirmed reports whether the fault makes the failure more likely, beyond sampling error.
func (f whyFault) Confirmed() bool { return f.Without.Runs > 0 && f.Without.risesTo(f.With) }

// String returns the fault's node and text, and what its kind means.
func (f whyFault) String() string {
	meaning, _, _ := strings.Cut(f.Kind.Describe().Doc, ":")
	text := fmt.Sprintf("%s (%s)", f.Text, meaning)
	if f.Node != "" {
		text = f.Node + ": " + text
	}
	if formatInstant(f.Chosen) != formatInstant(f.At) {
		text += ", chosen at " + formatInstant(f.Chosen)
	}
	return text
}

// describer puts decisions into words. A decision holds only a random number, so the words come
// from the alarms in which a recorded run reports its faults.
type describer struct {
	// reduced is the smallest failing run, or nil. Both runs have a recording.
	original, reduced *sim.Report
}

func (w *describer) needs(minimal bool, repeats *confirmer) *whyNeeds {
	n := &whyNeeds{Minimal: minimal, Clients: clientsOf(w.reduced),
		ClientsBefore: len(clientsOf(w.original)), Repeats: repeats.outcomes(identity{}, false)}
	for _, f := range w.reduced.Faults {
		n.Directed += f.Directed
	}
	needed := w.needed()
	for _, d := range w.original.Decisions {
		if isFault(d) {
			n.FaultsBefore++
			if needed[identify(d)] {
				f := w.describe(d)
				f.With = repeats.outcomes(identify(d), false)
				f.Without = repeats.outcomes(identify(d), true)
				n.Faults = append(n.Faults, f)
			}
		}
	}
	slices.SortStableFunc(n.Faults, func(a, b whyFault) int { return cmp.Compare(a.At, b.At) })
	return n
}

// needed returns the decisions of the reduced run.
func (w *describer) needed() map[identity]bool {
	set := map[identity]bool{}
	if w.reduced != nil {
		for _, d := range w.reduced.Decisions {
			set[identify(d)] = true
		}
	}
	return set
}

// clientsOf returns the sorted names of the nodes that performed operations.
func clientsOf(r *sim.Report) []string {
	var names []string
	for _, d := range r.Decisions {
		if !isFault(d) && !slices.Contains(names, r.Names[d.Node]) {
			names = append(names, r.Names[d.Node])
		}
	}
	slices.Sort(names)
	return names
}

// listedMax is the number of faults that the cause of a rise names.
const listedMax = 3

// cause describes the decisions in [from, to). Of many faults it names only the needed ones.
func (w *describer) cause(from, to kafka.Instant) string {
	var faults, operations []fault.Decision
	for _, d := range w.original.Decisions {
		if within(d.At, from, to) && isFault(d) {
			faults = append(faults, d)
		} else if within(d.At, from, to) {
			operations = append(operations, d)
		}
	}
	listed, noun := faults, "other fault"
	if needed := w.needed(); len(faults) > listedMax {
		listed = slices.DeleteFunc(slices.Clone(faults),
			func(d fault.Decision) bool { return !needed[identify(d)] })
	}
	if len(listed) == 0 || len(listed) > listedMax {
		listed, noun = nil, "fault"
	}
	var names, parts []string
	for _, d := range listed {
		f := w.describe(d)
		names = append(names, strings.TrimSuffix(f.Kind.String()+" on "+f.Node, " on "))
	}
	for _, c := range countNames(names) {
		if c.Count > 1 {
			c.Name += fmt.Sprintf(" (%d times)", c.Count)
		}
		parts = append(parts, c.Name)
	}
	if rest := len(faults) - len(listed); rest > 0 {
		parts = append(parts, units.Plural(int64(rest), noun))
	}
	if len(operations) == 1 {
		parts = append(parts, "an operation of "+w.original.Names[operations[0].Node])
	} else if len(operations) > 1 {
		parts = append(parts, units.Plural(int64(len(operations)), "client operation"))
	}
	return cmp.Or(strings.Join(parts, ", "), "timing, or a fault that did not occur")
}

// describe describes a fault of the original run.
func (w *describer) describe(d fault.Decision) whyFault {
	f := whyFault{Kind: d.Kind, Chosen: d.At, At: d.At, Text: d.Kind.String()}
	if d.Node != fault.World {
		f.Node = w.original.Names[d.Node]
	}
	alarms := w.effects(d)
	if len(alarms) == 0 {
		return f
	}
	var nodes []string
	for _, e := range story.Events(&trace.Recording{Notes: alarms}) {
		if !slices.Contains(nodes, e.Node) {
			nodes = append(nodes, e.Node)
		}
		f.At, f.Text = e.From, e.Text
	}
	f.Node = strings.Join(nodes, ", ")
	return f
}

// effects returns the alarms that a decision raised in the original run, or nil if they cannot be
// told from those of other decisions.
func (w *describer) effects(d fault.Decision) []trace.RecordedNote {
	if alarms := alarmsOf(w.original, d); alarms != nil || w.reduced == nil {
		return alarms
	}
	// The reduced run has fewer faults to confuse. Find the alarm there, and then its twin.
	i := slices.IndexFunc(w.reduced.Decisions,
		func(o fault.Decision) bool { return identify(o) == identify(d) })
	if i < 0 {
		return nil
	}
	for _, alarm := range alarmsOf(w.reduced, w.reduced.Decisions[i]) {
		for _, n := range w.original.Recording.Notes {
			if n.At >= d.At && n.Kind == alarm.Kind && n.Who == alarm.Who && n.Subject == alarm.Subject {
				return []trace.RecordedNote{n}
			}
		}
	}
	return nil
}

// alarmsOf returns the alarms of a decision's kind at the first instant from the decision on. If
// the run has several decisions that could have raised them, it returns nil.
func alarmsOf(r *sim.Report, d fault.Decision) []trace.RecordedNote {
	var alarms []trace.RecordedNote
	earlier := 0
	for _, n := range r.Recording.Notes {
		switch {
		case !n.Alarm || n.Kind != d.Kind.String():
		case n.At < d.At:
			earlier++
		case alarms == nil || n.At == alarms[0].At:
			alarms = append(alarms, n)
		}
	}
	if alarms == nil {
		return nil
	}
	before, rivals := 0, 0
	for _, o := range r.Decisions {
		if o.Kind == d.Kind && o.At < d.At {
			before++
		} else if o.Kind == d.Kind && o.At <= alarms[0].At && o != d {
			rivals++
		}
	}
	if immediate := alarms[0].At == d.At; immediate && rivals > 0 {
		return ownAlarm(r, d, alarms)
	} else if !immediate && (rivals > 0 || before > earlier) {
		return nil
	}
	return alarms
}

// ownAlarm picks a decision's alarm from simultaneous ones, such as those of an outage, by node.
func ownAlarm(r *sim.Report, d fault.Decision, alarms []trace.RecordedNote) []trace.RecordedNote {
	if d.Node == fault.World {
		return nil
	}
	alarms = slices.DeleteFunc(alarms, func(n trace.RecordedNote) bool {
		node, _, _ := strings.Cut(n.Who, "/")
		return node != r.Names[d.Node]
	})
	sameDraw := func(o fault.Decision) bool {
		return o != d && o.Kind == d.Kind && o.Node == d.Node && o.At == d.At
	}
	if len(alarms) != 1 || slices.ContainsFunc(r.Decisions, sameDraw) {
		return nil
	}
	return alarms
}
