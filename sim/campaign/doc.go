// Package campaign runs the broker in simulated worlds and judges what its
// clients saw.
//
// One run is a world with a cluster of brokers, a swarm of clients
// that are tasks and know its addresses, and the faults that the seed allows. The
// clients write down every call and answer; when the world has healed, the brokers are
// restarted and every partition is read once more. jepsen/check then holds the history
// against what a log promises, and the ledger of topics against what the metadata says.
// In the end, when nothing else happens, a consumer waits for one more record: see wake.go.
//
// A run fails if a promise was broken, a program panicked, something leaked, or a
// healed broker did not answer. It is undecided if the history does not say
// enough, which is no pass.
//
// Where a fault makes loss legal, the promise is another one: what is lost is
// told, as an error, and what is given out is true. See shape.go.
//
// One run in three has consumer groups, whose members join, consume, commit, and do what
// goes wrong with real ones; jepsen/check/groups judges them. See groups_shape.go. A workload
// narrows what runs are made of: see workload.go.
//
// What it must never do: read a clock, keep state between runs, or let anything
// but the seed and the list of decisions choose what a run does. Many runs at the
// same time, each on a goroutine of its own, share nothing.
//
// Read run.go first, then shape.go, cluster.go, node.go and actor.go. The page is
// docs/simulation.md.
package campaign
