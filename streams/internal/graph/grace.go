package graph

import (
	"errors"
	"fmt"
	"slices"

	"odradek/client/manifest"
)

// LacksGrace records that the user has chosen no grace for the step that writes s. The remedy is
// how to choose one, and zero is what to pass for 0.
func (s *Store) LacksGrace(step, remedy, zero string) {
	s.noGrace = fmt.Errorf("%s: %s %q has no grace period; %s to say how long it waits for "+
		"out-of-order records (%s drops them as late)", s.site, step, s.Name, remedy, zero)
}

// LacksGrace reports whether Deploy accepts one of the stores only if it is already deployed.
func (g *Graph) LacksGrace() bool {
	return slices.ContainsFunc(g.Stores, func(s *Store) bool { return s.noGrace != nil })
}

// checkGrace rejects new windows without a grace. No default would be right: 0 drops records at the
// least disorder, and any other value delays final results by surprise.
func (g *Graph) checkGrace(deployed *manifest.Topology) error {
	var errs []error
	for _, s := range g.Stores {
		if _, found := deployed.State(s.Changelog); !found {
			errs = append(errs, s.noGrace)
		}
	}
	return errors.Join(errs...)
}
