// Package flow connects typed operators.
//
// While a topology is built, each operator registers a constructor with the [Port] that it
// consumes. When a task starts, its sources open their ports, which calls the constructors and
// chains the resulting closures. A record then passes from source to sink by plain calls, without
// boxing. Read port.go first, and placement.go for the check that inputs are co-partitioned.
package flow
