//go:build !linux

package process

// adoptOrphans does nothing: the system's first process collects them.
func adoptOrphans() {}

// groupsOf returns the process group of a session's leader.
func groupsOf(session int) []int { return []int{session} }

// membersOf returns the leader of a session.
func membersOf(session int) []int { return []int{session} }
