// Package state is the schema registry's deterministic state machine.
//
// A [State] changes only through [State.Apply], which takes a record of the _schemas topic. A
// request that changes the registry, such as [State.Register], is a function from a state to a
// response and the records to write. [State.Fork] is cheap, so a state that is no longer changed
// serves as a snapshot for any number of goroutines.
//
// Subjects are qualified: ":.context:name", or a plain name in the default context. In settings,
// ":.context:" is a context and "" is the whole registry. Errors of requests are of type [*Error].
//
// Read state.go first, then apply.go and register.go. See docs/guides/schemas.md.
package state
