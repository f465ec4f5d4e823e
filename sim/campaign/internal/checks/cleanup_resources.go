package checks

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
)

// surveyResources finds what the node still holds for clients that have exited.
func (s *survey) surveyResources() {
	s.surveyShareSessions()
	if s.stage < departed {
		return
	}
	for _, shard := range s.shards {
		s.surveyBudget(shard)
	}
	for _, client := range clientsOf(s.Run) {
		if s.ConnectionsWith(client) > 0 {
			s.add(ruleResources, "a connection with %s, which has exited", client.Name())
		}
	}
	if s.Run.Shape.Nodes < 2 && s.Buffered() > 0 {
		s.add(ruleResources, "%d bytes of requests", s.Buffered())
	}
	for _, story := range s.stories() {
		_, task, _ := strings.Cut(story, ": ")
		if name, _, _ := strings.Cut(task, ", "); isTransient(name) {
			s.add(ruleResources, "the task %s", task)
		}
	}
}

// surveyShareSessions finds share sessions that have outlived their connections, and record locks
// that have outlived all clients. A client opens at most one session per connection.
func (s *survey) surveyShareSessions() {
	connections := 0
	for _, client := range clientsOf(s.Run) {
		connections += s.ConnectionsWith(client)
	}
	for _, shard := range s.shards {
		sessions, locked := shard.ShareUsage()
		if sessions > connections {
			s.add(ruleResources, "more share sessions than client connections")
		}
		if locked > 0 && s.stage >= departed {
			s.add(ruleResources, "%d locked records", locked)
		}
	}
}

// clientsOf returns the machines that are not part of the cluster.
func clientsOf(r *harness.Run) []*sim.Node {
	machines := r.Cluster.Machines()
	return slices.DeleteFunc(slices.Clone(r.World.Nodes()),
		func(m *sim.Node) bool { return slices.Contains(machines, m) })
}

// isTransient reports whether a task handles a request, or work that a request has started.
func isTransient(name string) bool {
	switch name {
	case "a message of SASL", "authorize a commit", "await replication", "cancel a move", "cold fetch",
		"commit once more", "create streams topics", "end a transaction", "end share sessions",
		"enter a transaction", "forget offsets of deleted topics", "initialize share state",
		"Produce that came early", "produce long batches", "produce when the journal has room",
		"remove what deletions left", "share request", "store share state", "write dead letters",
		"enter partitions", "Produce in steps":
		return true
	}
	for key := range int16(kmsg.MaxKey + 1) {
		if name == kmsg.NameForKey(key) {
			return true
		}
	}
	return false
}

// stories describes the node's tasks, each as "SHARD: NAME, for TIME, STATE".
func (s *survey) stories() []string {
	if s.tasks == nil {
		s.tasks = s.Stories()
	}
	return s.tasks
}
