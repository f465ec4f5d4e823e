package gatewaytest

import (
	"fmt"
	"time"

	"odradek/internal/gateway"
)

// rebalance checks the group while a second member joins, requests a rebalance and leaves. Before
// each of these steps, the second member waits until the first has committed in the current
// generation.
func rebalance(s *script) {
	p := s.topic(1)[0]
	s.parallel(func(s *script) {
		member, producer := s.member(""), s.producer(s.name)
		for i, want := range []string{"a of 1", "a of 2", "a of 2"} {
			a := s.join(member, "a")
			equal("first member's assignment", string(a.Data), want)
			equal("the first member leads", a.Leader, true)
			offsets := []gateway.Offset{{TopicPartition: p, Offset: int64(i)}}
			outcome(producer.Commit(a.Generation, offsets), gateway.Committed)
			s.awaitStatus(member, gateway.Rebalancing)
			outcome(producer.Commit(a.Generation, offsets), gateway.Committed)
		}
		equal("assignment after the leave", string(s.join(member, "a").Data), "a of 1")
	}, func(s *script) {
		awaitCommit := func(offset int64) {
			s.until("the first member commits", func() bool { return s.committed(p)[0].Offset == offset })
		}
		member := s.member("static")
		awaitCommit(0)
		first := s.join(member, "b")
		equal("second member's assignment", string(first.Data), "b of 2")
		awaitCommit(1)
		first.Generation.ID++
		equal("assignment after the request", s.join(member, "c"),
			gateway.Assignment{Generation: first.Generation, Data: []byte("c of 2")})
		awaitCommit(2)
		member.Leave()
	})
}

func staticMember(s *script) {
	old, restarted := s.member("one"), s.member("one")
	equal("status before joining", old.Status(), gateway.Lost)
	before, after := s.join(old, "a"), s.join(restarted, "a")
	equal("assignment after a restart", string(after.Data), "a of 1")
	equal("generation after a restart", after.Generation.ID, before.Generation.ID)
	s.awaitStatus(old, gateway.Lost)
	_, err := old.Join([]byte("a"))
	permanent("join as the replaced member", err, gateway.ErrInstanceFenced)
	equal("status of the replacement", restarted.Status(), gateway.Stable)
}

func failedJoin(s *script) {
	shortSession, failingLeader := s.memberConfig(""), s.memberConfig("")
	shortSession.SessionTimeout = time.Millisecond
	failingLeader.Assign = func([]gateway.MemberMetadata) ([][]byte, error) {
		return nil, gateway.ErrInvalid
	}
	for _, config := range []gateway.MemberConfig{shortSession, failingLeader} {
		member := must(s.NewMember(config))
		s.cleanups = append(s.cleanups, member.Leave)
		_, err := retry(s, func() (gateway.Assignment, error) { return member.Join([]byte("a")) })
		permanent("join", err, gateway.ErrInvalid)
		equal("status after a failed join", member.Status(), gateway.Lost)
	}
}

// memberConfig returns a config whose assignor gives each member its own metadata and the size of
// the group. The session timeout exceeds waitMax, so that a test cannot mistake an expired session
// for a LeaveGroup.
func (s *script) memberConfig(instanceID string) gateway.MemberConfig {
	return gateway.MemberConfig{
		Group: s.name, InstanceID: instanceID, ProtocolType: "contract", Protocol: "echo",
		SessionTimeout: waitMax * 3 / 2, RebalanceTimeout: waitMax, HeartbeatInterval: 4 * pollInterval,
		Assign: func(members []gateway.MemberMetadata) (assignments [][]byte, _ error) {
			for _, m := range members {
				assignments = append(assignments, fmt.Appendf(nil, "%s of %d", m.Metadata, len(members)))
			}
			return assignments, nil
		},
	}
}

// member returns a member that leaves after the case. Leaving twice must be harmless.
func (s *script) member(instanceID string) gateway.Member {
	m := must(s.NewMember(s.memberConfig(instanceID)))
	s.cleanups = append(s.cleanups, m.Leave)
	return m
}

func (s *script) join(m gateway.Member, metadata string) gateway.Assignment {
	return must(retry(s, func() (gateway.Assignment, error) { return m.Join([]byte(metadata)) }))
}

func (s *script) awaitStatus(m gateway.Member, want gateway.MemberStatus) {
	s.until(fmt.Sprint("the member's status is ", want), func() bool { return m.Status() == want })
}
