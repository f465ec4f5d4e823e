package apprun

import "odradek/sim/faultspec"

// Fault is a line of text, such as "kill app before commit for 1s". Tests write such lines, and the
// seed draws them. The faults of a run can therefore be printed, shortened and replayed.
type Fault = faultspec.Fault

// The words of package faultspec that the front ends use.
const (
	FaultSyntax = faultspec.Syntax
	Isolate     = faultspec.Isolate
	AnyApp      = faultspec.AnyApp
	AnyBroker   = faultspec.AnyBroker
	Controller  = faultspec.Controller
)

// ParseFault reads a fault in the form of FaultSyntax.
func ParseFault(text string) (Fault, error) { return faultspec.Parse(text) }
