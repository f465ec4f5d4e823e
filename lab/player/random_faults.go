package player

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/lab/player/stage"
	"odradek/lab/scenario"
)

// randomFaults runs a random-faults statement. Its draws depend on nothing in the cluster, so that
// a sweep compares its combinations under the same faults.
func (r *run) randomFaults(s *scenario.Statement) error {
	end := r.stage.Now() + s.Duration("duration")
	// healsAt has the nodes with a fault.
	healsAt := map[*stage.Machine]time.Duration{}
	injected := false
	var problem error
	for next := r.stage.Now(); next < end; {
		if err := r.stage.Sleep(next - r.stage.Now()); err != nil {
			return err
		}
		maps.DeleteFunc(healsAt, func(_ *stage.Machine, at time.Duration) bool { return at < next })
		if len(healsAt) == s.Int("at-once") {
			next = slices.Min(slices.Collect(maps.Values(healsAt))) + time.Millisecond
			continue
		}
		lasts := r.faultDraws.Between(time.Millisecond, s.Duration("lasting"))
		lasts = min(lasts.Truncate(time.Millisecond), end-next)
		victim, err := r.injectRandom(s, lasts, healsAt)
		if err == nil {
			healsAt[victim] = next + lasts
			injected = true
		}
		problem = cmp.Or(problem, err)
		next += r.faultDraws.Between(time.Millisecond, 2*s.Duration("every")).Truncate(time.Millisecond)
	}
	if !injected {
		return fmt.Errorf("no fault was possible: %w", problem)
	}
	if problem != nil {
		r.stage.Note(fmt.Sprintf("line %d skipped a fault: %v", s.Line, problem))
	}
	return r.stage.Sleep(end - r.stage.Now())
}

// injectRandom injects one fault into a node that has none.
func (r *run) injectRandom(s *scenario.Statement, lasts time.Duration,
	faulty map[*stage.Machine]time.Duration) (*stage.Machine, error) {
	draws := r.faultDraws.ForkNumber("fault", r.faultDraws.Uint64())
	choose := func(count int) int { return int(draws.Below(uint64(count))) }
	selected, err := r.stage.Select(s.List("on")...)
	if err != nil {
		return nil, err
	}
	victims := slices.DeleteFunc(slices.Clone(r.stage.Nodes()), func(m *stage.Machine) bool {
		_, isFaulty := faulty[m]
		return isFaulty || !selected(m)
	})
	if len(victims) == 0 {
		return nil, errors.New("the target has no node")
	}
	victim := victims[choose(len(victims))]
	kinds := s.List("kinds")
	kind := kinds[choose(len(kinds))]
	line := kind + " " + victim.Name()
	if nodes := r.stage.Nodes(); kind == "cut" {
		peer := (victim.Index() + 1 + choose(max(1, len(nodes)-1))) % len(nodes)
		line += " " + nodes[peer].Name()
	}
	file, err := r.file.Append(fmt.Sprintf("%s for %v", line, lasts))
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	return victim, r.faults.Inject(file.Statements[len(file.Statements)-1])
}
