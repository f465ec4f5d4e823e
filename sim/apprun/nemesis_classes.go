package apprun

import (
	"fmt"
	"slices"
	"strings"

	"odradek/sim/faultspec"
)

// FaultClasses is a set of classes of drawn faults.
type FaultClasses uint8

// The classes.
const (
	BrokerFaults  FaultClasses = 1 << iota // a broker crashes, stops, pauses or loses its peers
	NetworkFaults                          // a client loses a connection, a response or the network
	AppFaults                              // an instance crashes, stops, pauses or has writes rejected
	AllFaults     = BrokerFaults | NetworkFaults | AppFaults
)

var classNames = []string{"broker", "network", "app"}

// ParseFaultClasses reads "all", "none", or a comma-separated list of "broker", "network" and
// "app".
func ParseFaultClasses(text string) (FaultClasses, error) {
	switch text {
	case "all":
		return AllFaults, nil
	case "none":
		return 0, nil
	}
	var classes FaultClasses
	for name := range strings.SplitSeq(text, ",") {
		i := slices.Index(classNames, strings.TrimSpace(name))
		if i < 0 {
			return 0, fmt.Errorf("unknown class of faults %.80q; use all, none, or a list from %s", name,
				AllFaults)
		}
		classes |= 1 << i
	}
	return classes, nil
}

// String returns a text that ParseFaultClasses reads.
func (c FaultClasses) String() string {
	var names []string
	for i, name := range classNames {
		if c&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	if names == nil {
		return "none"
	}
	return strings.Join(names, ",")
}

// classOf returns the class that a drawn fault puts to the test.
func classOf(f Fault) FaultClasses {
	switch {
	case f.Kind == faultspec.Error:
		return 0 // it is no substitute for a crash
	case f.TargetsBroker():
		return BrokerFaults
	case NeedsInstance(f.Kind):
		return AppFaults
	}
	return NetworkFaults
}
