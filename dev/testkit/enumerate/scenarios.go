package enumerate

import (
	"strings"
	"testing"
)

// Scenario is a named situation of a System.
type Scenario interface {
	Name() string
	// Play runs one case.
	Play(*Case, Order)
}

// RunEach calls Run for each scenario, in a subtest.
func RunEach[S Scenario](t *testing.T, scenarios []S, order Order, bounds Bounds) {
	for _, s := range scenarios {
		t.Run(s.Name(), func(t *testing.T) {
			Run(t, bounds, func(c *Case) { s.Play(c, order) })
		})
	}
}

// RandomEach calls Random for each scenario, in a subtest and with EveryOrder.
func RandomEach[S Scenario](t *testing.T, scenarios []S, bounds Bounds) {
	for _, s := range scenarios {
		t.Run(s.Name(), func(t *testing.T) {
			Random(t, bounds, func(c *Case) { s.Play(c, EveryOrder) })
		})
	}
}

// Script returns an action for each step of a comma-separated list.
func Script(text string, do func(step string)) (steps Actions) {
	for step := range strings.SplitSeq(text, ", ") {
		if step != "" {
			steps.Add(step, nil, func() { do(step) })
		}
	}
	return steps
}
