package checks

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const coordinator, sameTopics = 1, 7

// heartbeat sends a heartbeat of the member "m".
func heartbeat(g *watchedGroup, ms int, epoch int32, topics ...string) *call {
	one := &call{node: coordinator, sent: at(ms), request: &kmsg.ConsumerGroupHeartbeatRequest{
		MemberID: "m", MemberEpoch: epoch, SubscribedTopicNames: topics}}
	g.sent(one)
	return one
}

// stableGroup returns a group whose member has confirmed epoch 1 at 100 ms.
func stableGroup() *watchedGroup {
	g := &watchedGroup{session: time.Second, rebalance: 300 * time.Millisecond,
		members: map[string]*member{}}
	confirmed := &kmsg.ConsumerGroupHeartbeatResponse{MemberEpoch: 1}
	join := heartbeat(g, 10, 0, "a", "b")
	g.rebalanced(coordinator, at(11), epoch{1, sameTopics})
	g.received(join, confirmed)
	g.received(heartbeat(g, 100, 1), confirmed)
	return g
}

func changeRegex(g *watchedGroup) {
	one := &call{node: coordinator, sent: at(150), request: &kmsg.ConsumerGroupHeartbeatRequest{
		MemberID: "m", MemberEpoch: 1, SubscribedTopicRegex: new("a.*")}}
	g.sent(one)
	g.received(one, &kmsg.ConsumerGroupHeartbeatResponse{MemberEpoch: 1})
}

func TestRebalanceCause(t *testing.T) {
	for _, c := range []struct {
		name   string
		do     func(*watchedGroup)
		topics uint64
		want   bool
	}{
		{"a heartbeat", func(g *watchedGroup) { heartbeat(g, 200, 1) }, sameTopics, false},
		{"the same subscription", func(g *watchedGroup) { heartbeat(g, 200, 1, "b", "a") }, sameTopics,
			false},
		{"a new subscription", func(g *watchedGroup) { heartbeat(g, 200, 1, "a") }, sameTopics, true},
		{"a leave", func(g *watchedGroup) { heartbeat(g, 200, -1) }, sameTopics, true},
		{"a join at another node", func(g *watchedGroup) { heartbeat(g, 200, 0).node++ }, sameTopics,
			false},
		{"a new partition", func(*watchedGroup) {}, sameTopics + 1, true},
		{"a timeout in a step that yields", func(g *watchedGroup) {
			g.expired(coordinator, at(200))
		}, sameTopics, true},
		{"a timeout that has had its rebalance", func(g *watchedGroup) {
			g.expired(coordinator, at(150))
			g.rebalanced(coordinator, at(151), epoch{2, sameTopics})
		}, sameTopics, false},
		{"a new expression", changeRegex, sameTopics, true},
		{"an expression that has had its rebalance", func(g *watchedGroup) {
			changeRegex(g)
			g.rebalanced(coordinator, at(160), epoch{2, sameTopics})
			g.received(heartbeat(g, 170, 1), &kmsg.ConsumerGroupHeartbeatResponse{MemberEpoch: 2})
		}, sameTopics, false},
	} {
		g := stableGroup()
		c.do(g)
		if got := g.hasCause(coordinator, at(201), c.topics); got != c.want {
			t.Errorf("%s: hasCause is %v, want %v", c.name, got, c.want)
		}
	}
}

func TestExpiryCause(t *testing.T) {
	for _, c := range []struct {
		name             string
		ms               int
		rebalances, want bool
	}{
		{"within the session", 900, false, false},
		{"after the session", 1100, false, true},
		{"within the rebalance timeout", 400, true, false},
		{"after the rebalance timeout", 500, true, true},
	} {
		g := stableGroup()
		if c.rebalances {
			g.rebalanced(coordinator, at(200), epoch{2, sameTopics})
		}
		if got := g.mayExpire("m", coordinator, at(c.ms)); got != c.want {
			t.Errorf("%s: mayExpire is %v, want %v", c.name, got, c.want)
		}
	}
}

// In a consumer group, only a heartbeat that does not succeed can start a classic member's
// rebalance timeout.
func TestExpiryCauseOfAClassicMember(t *testing.T) {
	for _, c := range []struct {
		name       string
		lostAt, ms int
		want       bool
	}{
		{"every heartbeat succeeded", 0, 900, false},
		{"within the timeout of a later heartbeat", 400, 600, false},
		{"after the timeout of a later heartbeat", 400, 700, true},
		{"an earlier heartbeat may have been delayed", 150, 500, true},
	} {
		g := stableGroup()
		for _, ms := range []int{150, 200, 400} {
			one := &call{node: coordinator, sent: at(ms), request: &kmsg.HeartbeatRequest{MemberID: "c"}}
			if ms == 200 || ms == c.lostAt {
				g.sent(one)
			}
			if ms == 200 {
				g.received(one, &kmsg.HeartbeatResponse{})
			}
		}
		if got := g.mayExpire("c", coordinator, at(c.ms)); got != c.want {
			t.Errorf("%s: mayExpire is %v, want %v", c.name, got, c.want)
		}
	}
}
