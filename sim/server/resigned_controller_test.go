package server_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
	"odradek/sim/server"
)

// congest overloads shard 0, so that a task with the given class and name waits for about d once it
// is ready. Other tasks still get their share of the time.
func (r *rig) congest(n *server.Node, class task.Class, name string, d time.Duration) {
	tasks := int(d / time.Millisecond)
	n.Spawn(0, "congest", func(_ *task.Task, w *env.World) {
		for range tasks {
			w.Loop.SpawnIn(class, name, func(t *task.Task) { t.Pace(task.SliceWork) })
		}
	})
	n.Occupy(0, tasks, time.Millisecond)
	r.world.RunFor(10 * time.Millisecond)
}

// send is like call, but returns at once. The function waits for the response.
func (r *rig) send(n *server.Node, q kmsg.Request) (await func() kmsg.Response) {
	var response kmsg.Response
	r.spawn(func(on *task.Task, w *env.World, _ *client.Client) {
		if conn, err := r.dial(on, w, n.Address()); err == nil {
			_, response = conn.Call(on, q)
			conn.Close()
		}
	})
	return func() kmsg.Response {
		r.t.Helper()
		r.await("a response", func() bool { return response != nil })
		return response
	}
}

func creationCode(response kmsg.Response) kafka.ErrorCode {
	return kafka.ErrorCode(response.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
}

// The request's task runs again only after the node has loaded another leader's records, which
// have the offsets of its own.
func TestATruncatedDecisionIsNotAcknowledged(t *testing.T) {
	suite.LongOnly(t)
	s := newAdminScript(t)
	active, a, b := s.roles()
	var class task.Class
	active.Spawn(0, "observe", func(_ *task.Task, w *env.World) {
		observe := w.Loop.Observe
		w.Loop.Observe = func(t *task.Task) {
			if t.Class() >= task.Requests {
				class = t.Class()
			}
			observe(t)
		}
	})
	s.world.PartitionLink(active.Node, a.Node)
	s.world.PartitionLink(active.Node, b.Node)
	response := s.send(active, creation("lost", 1, 2, 3))
	s.await("the proposal", func() bool {
		proposed := active.Shard(0).ProposedMetadata()
		return proposed != nil && proposed.Topic("lost") != nil
	})
	s.congest(active, class, "CreateTopics", 3*time.Second)
	resume := active.Pause()
	s.await("a new controller", func() bool { return a.Quorum().Leads() || b.Quorum().Leads() })
	s.create(a, "kept", int32(a.ID))
	s.steps(func() {
		s.world.RepairLink(active.Node, a.Node)
		s.world.RepairLink(active.Node, b.Node)
	})
	resume()

	if code := creationCode(response()); code != kafka.ErrNotController {
		t.Errorf("CreateTopics returns %v", code)
	}
	if img := active.ShardMetadata(0); img.Topic("lost") != nil || img.Topic("kept") == nil {
		t.Error("the node had not loaded the new leader's metadata when it responded")
	}
}

// The quorum permits a voter change only under conditions that it checks in one epoch.
func TestAVoterChangeIsNotAppendedInALaterEpoch(t *testing.T) {
	suite.LongOnly(t)
	m := newMembers(t)
	m.add(true, nodeIDs(1, 2, 3), 1, 2, 3)
	epoch := m.agree(3, 1, 2, 3)
	active, a, b := m.roles()
	m.congest(active, task.Ordinary, "change", 8*time.Second)
	response := m.send(active, &kmsg.RemoveRaftVoterRequest{VoterID: int32(b.ID),
		VoterDirectoryID: b.Quorum().Self.Directory})
	m.world.RunFor(200 * time.Millisecond)

	// Only the leader has the record that fences b, so it wins the next election too.
	m.kill(a, 0)
	m.kill(b, 0)
	m.await("the resignation", func() bool { return !active.Quorum().Leads() })
	a.ComeBack()
	m.await("the next epoch", func() bool { return active.Shard(0).ProposedMetadata() != nil })
	code := kafka.ErrorCode(response().(*kmsg.RemoveRaftVoterResponse).ErrorCode)
	if q := active.Quorum(); code != kafka.ErrNotLeaderOrFollower || q.Epoch() == epoch {
		t.Fatalf("RemoveRaftVoter returns %v, and the epoch is %d", code, q.Epoch())
	}
	m.world.RunFor(20 * time.Second)
	if voters := active.Quorum().Voters(); len(voters) != 3 {
		t.Errorf("the voter set has changed to %v", voters)
	}
}

// A broker holds a forwarded response until it has the metadata that the controller names. That
// must not include later proposals, which may never be committed.
func TestAForwardedResponseDoesNotAwaitLaterProposals(t *testing.T) {
	s := newAdminScript(t)
	active, via, other := s.roles()
	resume := active.PauseShard(1)
	response := s.send(via, creation("orders", int32(via.ID)))
	s.await("the commit", func() bool { return via.ShardMetadata(0).Topic("orders") != nil })
	s.world.RunFor(100 * time.Millisecond)
	via.Disk().Stall()
	defer via.Disk().Resume()
	s.kill(other, 0)
	s.await("a later proposal", func() bool {
		proposed := active.Shard(0).ProposedMetadata()
		return proposed != nil && proposed.Broker(other.ID).Fenced
	})
	resume()

	resumed := s.world.Now()
	code := creationCode(response())
	if waited := s.world.Now().Since(resumed); code != kafka.None || waited > time.Second {
		t.Errorf("CreateTopics returns %v after %v", code, waited)
	}
}
