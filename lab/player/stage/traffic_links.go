package stage

import (
	"errors"
	"slices"
	"time"

	"odradek/lab/scenario"
)

// linkRule is a latency, bandwidth or packet-loss statement.
type linkRule struct {
	// ends is empty if the rule applies to all links. Otherwise it applies between any two ends or, if
	// there is one, within it.
	ends []Selection
	delay
	// amount is a bandwidth in bytes per second, or a loss in parts per million.
	amount int
}

// linkRules are the statements of one kind.
type linkRules struct {
	general    *linkRule
	exceptions []*linkRule
}

// lane identifies one direction between two ends of a rule, or between two machines.
type lane struct {
	rule     *linkRule
	from, to int
}

// linkState is what applies from one machine to another.
type linkState struct {
	delay
	loss int
	// queue has the bandwidth, which other links may share.
	queue lane
}

// SetLinks runs a latency, bandwidth or packet-loss statement.
func (t *Traffic) SetLinks(s *scenario.Statement) error {
	rule := &linkRule{}
	rules := &t.latency
	switch s.Name {
	case "bandwidth":
		rules = &t.bandwidth
		rule.amount = s.Int("rate")
	case "packet-loss":
		rules = &t.loss
		rule.amount = s.Int("percent")
	default:
		rule.delay = delayOf(s)
	}
	for _, target := range s.List("between") {
		end, err := t.stage.Select(target)
		if err != nil {
			return err
		}
		rule.ends = append(rule.ends, end)
	}
	switch {
	case len(rule.ends) == 0:
		rules.general = rule
	case slices.Contains(s.List("between"), "clients") || t.hasLink(rule):
		rules.exceptions = append(rules.exceptions, rule)
	default:
		return errors.New("there is no link between these targets")
	}
	clear(t.byLink)
	return nil
}

func delayOf(s *scenario.Statement) delay {
	base := s.Duration("duration")
	if s.Has("jitter") {
		return delay{base: base, jitter: s.Duration("jitter")}
	}
	return delay{base: base, jitter: base / 10}
}

func (t *Traffic) hasLink(rule *linkRule) bool {
	for i, a := range t.stage.Machines {
		for _, b := range t.stage.Machines[:i] {
			if _, covered := rule.laneOf(a, b); covered {
				return true
			}
		}
	}
	return false
}

// laneOf returns the lane from one machine to another, if the rule's ends cover it.
func (r *linkRule) laneOf(a, b *Machine) (l lane, covered bool) {
	if len(r.ends) == 1 {
		return lane{r, a.Index(), b.Index()}, r.ends[0](a) && r.ends[0](b)
	}
	for i, first := range r.ends {
		for j, second := range r.ends {
			if i != j && first(a) && second(b) {
				return lane{r, i, j}, true
			}
		}
	}
	return lane{}, false
}

// find returns the lane of the latest rule that covers a link.
func (rules linkRules) find(a, b *Machine) lane {
	for _, rule := range slices.Backward(rules.exceptions) {
		if l, covered := rule.laneOf(a, b); covered {
			return l
		}
	}
	return lane{rules.general, a.Index(), b.Index()}
}

// setupLatency applies while the cluster forms, and to admin requests.
const setupLatency = 100 * time.Microsecond

// setupRule has no loss and no limit on bandwidth.
func setupRule() *linkRule { return &linkRule{delay: delay{base: setupLatency}} }

func (t *Traffic) linkBetween(a, b *Machine) linkState {
	key := [2]int{a.Index(), b.Index()}
	state, known := t.byLink[key]
	if known {
		return state
	}
	state = linkState{delay: setupRule().delay, queue: lane{rule: setupRule()}}
	if a.Name() != Admin && b.Name() != Admin {
		state.delay = t.latency.find(a, b).rule.delay
		state.loss = t.loss.find(a, b).rule.amount
		state.queue = t.bandwidth.find(a, b)
	}
	t.byLink[key] = state
	return state
}
