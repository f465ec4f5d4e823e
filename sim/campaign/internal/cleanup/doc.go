// Package cleanup checks that the nodes eventually delete whatever the clients and faults of a run
// have left behind: files, coordinator state, sessions, tasks and descriptors.
// A crash, I/O error or failover can interrupt cleanup, and clients do not notice if it never
// resumes.
//
// A survey lists the leftovers of all nodes, and only reads their state. There are four stages:
//
//	idle       before the final restart, which would hide what only a startup removes
//	departed   at the end of the run, once all clients have exited
//	abandoned  in some runs, after a restart and a clock jump past every transaction timeout
//	expired    after another jump, past every retention time
//
// Fetch sessions and quota buckets are not leftovers, because they are bounded and expire.
//
// Start with check.go. See docs/reference/simulation-rules.md.
package cleanup
