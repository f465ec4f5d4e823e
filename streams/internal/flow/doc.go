// Package flow connects typed operators.
//
// While a topology is built, each operator registers a constructor with the [Port] that it
// consumes. When a task starts, its sources open their ports, which calls the constructors and
// chains the resulting closures. A record then passes from source to sink by plain calls, without
// boxing. Read port.go first, and placement.go for the check that inputs are co-partitioned.
//
// An application compiles every method of a generic type, and all generic code that it calls, for
// each pair of key and value types. To keep builds short, code that only some steps need is in
// functions, not methods. Functions that only connect operators are marked go:noinline, because
// inlining would copy their closures into each caller.
package flow
