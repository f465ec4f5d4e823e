package exempt

import (
	"slices"
	"strings"
)

// sitePrefix distinguishes the coverage sites of exemptions from all others.
const sitePrefix = "exemption: "

// names lists the exemptions of the program. Only package initialization writes to it.
var names []string

// Exemption is a case that a check tolerates.
type Exemption struct{ site string }

// Counter counts the coverage sites of a run, as *sim.World and env.Trace do.
type Counter interface {
	Sometimes(site string, hit bool)
}

// New declares an exemption. Call it only to initialize a package variable.
func New(name string) Exemption {
	names = append(names, name)
	return Exemption{sitePrefix + name}
}

// Excuses returns withinBound, and counts a use if it is true.
func (e Exemption) Excuses(run Counter, withinBound bool) bool {
	if withinBound {
		run.Sometimes(e.site, true)
	}
	return withinBound
}

// Names returns the names of all exemptions, sorted.
func Names() []string { return slices.Sorted(slices.Values(names)) }

// NameOf returns the exemption whose uses a coverage site counts, if any.
func NameOf(site string) (name string, ok bool) { return strings.CutPrefix(site, sitePrefix) }
