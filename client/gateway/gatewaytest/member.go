package gatewaytest

import (
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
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

// backgroundJoin checks that a member commits while its join waits for another member, and that a
// transaction outlasts its generation only if it is renewed.
func backgroundJoin(s *script) {
	p := s.topic(1)[0]
	at := func(offset int64) []gateway.Offset {
		return []gateway.Offset{{TopicPartition: p, Offset: offset}}
	}
	first, second, producer := s.member(""), s.member(""), s.producer(s.name)
	s.join(first, "a")
	second.StartJoin([]byte("b"))
	equal("status during the first join", second.Status(), gateway.Lost)
	s.awaitStatus(first, gateway.Rebalancing)
	first.StartJoin([]byte("a"))
	old := s.awaitJoins(first, second)[1].Generation

	second.StartJoin([]byte("c"))
	s.awaitStatus(first, gateway.Rebalancing)
	_, done, _ := second.AwaitJoin(pollInterval)
	equal("the join ends without the other member", done, false)
	equal("status during a later join", second.Status(), gateway.Rebalancing)
	outcome(producer.Commit(old, at(1)), gateway.Committed)

	s.send(producer, p, "renewed")
	first.StartJoin([]byte("a"))
	joined := s.awaitJoins(first, second)
	equal("assignment", string(joined[1].Data), "c of 2")
	entered, leader := second.Generation()
	equal("entered generation", entered, joined[1].Generation)
	equal("the second member leads", leader == entered.MemberID, joined[1].Leader)
	old.Renewer = renewTo(entered.ID)
	outcome(producer.Commit(old, at(2)), gateway.Committed)
	equal("records of the renewed transaction", values(s.read(s.reader(p), p, 2)), "renewed")
	equal("offset of the renewed transaction", s.committed(p), at(2))
	old.Renewer = renewTo(old.ID)
	outcome(producer.Commit(old, at(3)), gateway.Fenced)
}

// renewTo is a gateway.Renewer with a fixed result.
type renewTo int32

// Renew implements gateway.Renewer.
func (id renewTo) Renew(int32) int32 { return int32(id) }

// awaitJoins returns the results of the members' background joins.
func (s *script) awaitJoins(members ...gateway.Member) []gateway.Assignment {
	results, done := make([]gateway.Assignment, len(members)), make([]bool, len(members))
	s.until("the joins end", func() bool {
		for i, m := range members {
			if !done[i] {
				var err error
				results[i], done[i], err = m.AwaitJoin(0)
				check(err)
			}
		}
		return !slices.Contains(done, false)
	})
	return results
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

// hungMember checks that heartbeats stop if the owner does not call Status, and that the member can
// join again.
func hungMember(s *script) {
	config := s.memberConfig("")
	config.RebalanceTimeout = 10 * config.HeartbeatInterval
	member := must(s.NewMember(config))
	s.cleanups = append(s.cleanups, member.Leave)
	s.join(member, "a")
	s.until("the member is lost", func() bool {
		check(s.Sleep(2 * config.RebalanceTimeout))
		return member.Status() == gateway.Lost
	})
	equal("assignment after the hang", string(s.join(member, "b").Data), "b of 1")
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
