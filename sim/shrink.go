package sim

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/sim/fault"
)

// Shrunk is the result of Shrink.
type Shrunk struct {
	// Report is the smallest failing run.
	Report *Report
	// Decisions reproduce that run. They list the faults and then the operations, each in run order.
	Decisions []fault.Decision
	// Tries is the number of runs used.
	Tries int
}

// String lists the decisions and the event log.
func (s *Shrunk) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "shrunk to %d decisions in %d runs\n", len(s.Decisions), s.Tries)
	for _, d := range s.Decisions {
		fmt.Fprintf(&b, "  %s\n", d)
	}
	for _, line := range s.Report.Story {
		fmt.Fprintf(&b, "  | %s\n", line)
	}
	return b.String()
}

// Shrink searches for a short decision list that fails in the same way as the given report. It
// tries the largest removals first: all faults, whole clients, time ranges and whole fault kinds.
// Then it removes single faults and operations until no more can be removed.
//
// During the search decisions are replayed by time, so that removing some does not shift the
// others. The returned list replays at exact positions. Shrink stops after triesMax runs, or when
// proceed, called before each run, returns false. The returned run is always a failing run.
func Shrink(run Runner, c Config, failed *Report, triesMax int, proceed func() bool) *Shrunk {
	s := &shrinker{run: run, config: c, reason: failed.Failure.Signature(), tries: triesMax,
		proceed: proceed}
	s.keep(failed)
	if len(s.faults) > 0 {
		s.fails(nil, s.operations)
	}
	s.dropClients()
	s.dropTimes()
	s.dropKinds()
	for before := -1; before != len(s.best.Decisions) && !s.exhausted(); {
		before = len(s.best.Decisions)
		s.minimise(&s.faults)
		s.minimise(&s.operations)
	}
	decisions := append([]fault.Decision{}, s.faults...) // a nil Config.Replay means no replay
	decisions = append(decisions, s.operations...)
	return &Shrunk{Report: s.best, Decisions: decisions, Tries: triesMax - s.tries}
}

type shrinker struct {
	run     Runner
	config  Config
	reason  string
	tries   int
	proceed func() bool
	// best is the smallest failing run so far. faults and operations hold its decisions.
	best               *Report
	faults, operations []fault.Decision
}

// keep records r as the best run. It keeps the decisions that r actually made, which may be fewer
// than it was given.
func (s *shrinker) keep(r *Report) {
	s.best, s.faults, s.operations = r, nil, nil
	for _, d := range r.Decisions {
		if d.Kind == fault.Operation {
			s.operations = append(s.operations, d)
		} else {
			s.faults = append(s.faults, d)
		}
	}
}

// Signature returns a key that is equal for equivalent failures, or "" for nil. For a checker's
// rule it is the rule's name. The built-in rules can be violated in many ways, so for them it is
// the reason, without numbers and without any "name: " prefix.
func (f *Failure) Signature() string {
	if f == nil {
		return ""
	}
	switch f.Rule {
	case "", ruleAssertion.name, rulePanic.name, ruleLeak.name, ruleWorld.name, ruleResponse.name:
	default:
		return f.Rule
	}
	reason := f.Reason
	if name, rest, named := strings.Cut(reason, ": "); named && !strings.Contains(name, " ") {
		reason = rest
	}
	return numbers.ReplaceAllString(reason, "")
}

// numbers matches a number or a list of numbers, such as "0 1" or "3, 4".
var numbers = regexp.MustCompile(`\d+(,? \d+)*`)

func (s *shrinker) exhausted() bool { return s.tries <= 0 || !s.proceed() }

// fails replays the given decisions, and keeps the run if it fails in the same way with fewer
// decisions.
func (s *shrinker) fails(faults, operations []fault.Decision) bool {
	if s.exhausted() {
		return false
	}
	s.tries--
	c := s.config
	c.Replay, c.ReplayByTime = append([]fault.Decision{}, faults...), true
	c.Replay = append(c.Replay, operations...)
	r := s.run(c)
	if r.Failure == nil || r.Failure.Signature() != s.reason ||
		len(r.Decisions) >= len(s.best.Decisions) {
		return false
	}
	s.keep(r)
	return true
}

// dropClients tries removing each client's operations.
func (s *shrinker) dropClients() {
	var clients []int
	for _, d := range s.operations {
		if !slices.Contains(clients, d.Node) {
			clients = append(clients, d.Node)
		}
	}
	for _, client := range clients {
		s.failsWithout(func(d fault.Decision) bool {
			return d.Kind == fault.Operation && d.Node == client
		})
	}
}

// slicesMax is the largest number of time ranges into which dropTimes divides a run.
const slicesMax = 16

// dropTimes tries removing whole time ranges, latest first. The causes of a failure are usually
// close together in time.
func (s *shrinker) dropTimes() {
	var end kafka.Instant
	for _, d := range s.best.Decisions {
		end = max(end, d.At+1)
	}
	for parts := kafka.Instant(2); parts <= slicesMax; parts *= 2 {
		for i := parts - 1; i >= 0; i-- {
			from, to := end*i/parts, end*(i+1)/parts
			s.failsWithout(func(d fault.Decision) bool { return d.At >= from && d.At < to })
		}
	}
}

// dropKinds tries removing each fault kind.
func (s *shrinker) dropKinds() {
	for _, k := range fault.All() {
		s.failsWithout(func(d fault.Decision) bool { return d.Kind == k })
	}
}

// failsWithout removes the decisions that match out, if the run still fails without them.
func (s *shrinker) failsWithout(out func(d fault.Decision) bool) bool {
	faults := slices.DeleteFunc(slices.Clone(s.faults), out)
	operations := slices.DeleteFunc(slices.Clone(s.operations), out)
	if len(faults)+len(operations) == len(s.faults)+len(s.operations) {
		return false
	}
	return s.fails(faults, operations)
}

// minimise removes ever smaller chunks of a list as long as the run still fails (ddmin; Zeller and
// Hildebrandt, 2002). list points to s.faults or s.operations, so s.keep replaces its contents
// whenever a smaller run fails.
func (s *shrinker) minimise(list *[]fault.Decision) {
	for part := (len(*list) + 1) / 2; part > 0; {
		dropped := false
		for from := 0; from < len(*list) && !s.exhausted(); {
			whole := *list
			*list = slices.Concat(whole[:from], whole[min(len(whole), from+part):])
			if s.fails(s.faults, s.operations) {
				dropped = true
				continue
			}
			*list = whole
			from += part
		}
		switch {
		case s.exhausted() || part == 1 && !dropped:
			return
		case part > 1:
			part = (part + 1) / 2
		}
	}
}
