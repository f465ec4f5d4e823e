package checks

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/exempt"
)

// The coordinators log every rebalance and every member that times out. The cause that they log is
// not trusted: it is derived from the members' requests and from the topics' metadata.

// rebalanceRule is what rebalance-has-cause expects.
//
// Rule rebalance-has-cause: A consumer or share group rebalances only if a member joins, leaves,
// changes its subscription or misses a timeout, or if the partitions or racks of its topics change.
//
// Limit of rebalance-has-cause: Streams groups and the consumer groups of the group fuzzer and the
// model client are skipped.
const rebalanceRule = "A group rebalances only if a member joins, leaves, resubscribes or misses " +
	"a timeout, or if its topics change."

// Exemption from rebalance-has-cause: Three causes are accepted as the coordinator logs them: a
// resolved regular expression, initialized share partitions, and the load of a group that migrates
// between protocols.
var loggedCause = exempt.New("logged-rebalance-cause")

// addConsumerGroups tracks the consumer groups of the run's shape.
func (c *checker) addConsumerGroups() {
	s := c.run.Shape
	if s.Groups == nil {
		return
	}
	for _, spec := range s.Groups.Groups {
		g := &watchedGroup{session: spec.Session, rebalance: spec.Rebalance,
			members: map[string]*member{}}
		for _, index := range spec.Topics {
			g.topics = append(g.topics, s.Topics[index].Name)
		}
		g.deferred = map[string]bool{
			"topics matching a regular expression changed": spec.Regex,
			"coordinator loaded":                           spec.Migrates, // after a downgrade
		}
		c.groups[string(spec.ID)] = g
	}
}

// groupOf returns the tracked group that a membership request addresses, or nil. A share group is
// tracked from its first heartbeat.
func (c *checker) groupOf(request kmsg.Request) *watchedGroup {
	id, _ := groupOf(request)
	switch request.(type) {
	case *kmsg.OffsetCommitRequest:
		return nil
	case *kmsg.ShareGroupHeartbeatRequest:
		i := slices.IndexFunc(c.run.Shape.Settings,
			func(e config.Entry) bool { return e.Name == config.ShareSessionTimeoutMs })
		if c.groups[id] == nil && i >= 0 {
			ms, _ := strconv.Atoi(c.run.Shape.Settings[i].Value) // the shape generated this value
			c.groups[id] = &watchedGroup{session: milliseconds(int32(ms)), members: map[string]*member{},
				deferred: map[string]bool{"partitions initialized": true}}
		}
	}
	return c.groups[id]
}

// watchLog passes the messages of a shard's coordinators to the groups.
func (c *checker) watchLog(n *harness.Node, w *env.World) {
	log := w.Log
	w.Log = func(level env.Level, message string, attrs ...any) {
		log(level, message, attrs...)
		id, _ := attribute(attrs, "group").(string)
		g := c.groups[id]
		if g == nil || !n.Up() || n.Doomed() {
			return
		}
		switch message {
		case "group member timed out":
			c.checkExpiry(n, id, fmt.Sprint(attribute(attrs, "member")))
		case "group rebalance started":
			c.checkRebalance(n, n.ShardMetadata(w.Shards.Self()), id, attrs)
		case "group rebalanced":
			g.generations = append(g.generations, &generation{node: n.Index(), began: c.now(),
				number: number(attrs, "generation"), members: int(number(attrs, "members"))})
		}
	}
}

// attribute returns the value of a log attribute, or nil.
func attribute(attrs []any, key string) any {
	for i := 0; i+1 < len(attrs); i += 2 {
		if attrs[i] == key {
			return attrs[i+1]
		}
	}
	return nil
}

// number returns the value of an integer log attribute, or 0.
func number(attrs []any, key string) int32 {
	if value := reflect.ValueOf(attribute(attrs, key)); value.CanInt() {
		return int32(value.Int())
	}
	return 0
}

func (c *checker) checkExpiry(n *harness.Node, id, member string) {
	g := c.groups[id]
	g.expired(n.Index(), c.now())
	if !c.run.Expiring && !g.mayExpire(member, n.Index(), c.now()) {
		c.run.Violation("rebalance-has-cause", rebalanceRule, n.Name(),
			"member %q of group %q times out %v after a successful heartbeat, "+
				"but its session timeout is %v", member, id,
			c.now().Since(g.member(member).renewedAt).Round(time.Millisecond), g.session)
	}
}

func (c *checker) checkRebalance(n *harness.Node, metadata *image.Image, id string, attrs []any) {
	g, logged := c.groups[id], fmt.Sprint(attribute(attrs, "cause"))
	g.dropStaleChanges()
	topics := digest(metadata, g.topics)
	// The first epoch after a migration has no earlier one to compare its topics with.
	migrated := number(attrs, "epoch") > 0 && g.classicTopics != 0 && g.classicTopics != topics
	if !migrated && !g.hasCause(n.Index(), c.now(), topics) &&
		!loggedCause.Excuses(c.run, g.deferred[logged]) {
		c.run.Violation("rebalance-has-cause", rebalanceRule, n.Name(),
			"group %q rebalances without a cause; the coordinator logs %q", id, logged)
	}
	g.rebalanced(n.Index(), c.now(), epoch{number(attrs, "epoch"), topics})
}

// dropStaleChanges forgets the requests that the client has abandoned, once no fault can still
// delay them.
func (g *watchedGroup) dropStaleChanges() {
	g.changes = slices.DeleteFunc(g.changes, func(one *call) bool {
		c := one.conn
		return c.ended && c.now().Since(one.since)-one.explained().Duration() > 2*harness.LatencyMax
	})
}

// countJudged records whether a rebalance at this moment would be reported.
func (c *checker) countJudged(g *watchedGroup, n *harness.Node) {
	if shards := n.Shards(); len(shards) > 0 {
		g.dropStaleChanges()
		topics := digest(shards[0].Metadata(), g.topics)
		c.run.Sometimes(siteRebalanceJudged, !g.hasCause(n.Index(), c.now(), topics))
	}
}

// digest summarizes what an assignment depends on: the topics' IDs and partitions, and the racks of
// their replicas.
func digest(metadata *image.Image, topics []string) (sum uint64) {
	for _, name := range topics {
		topic := metadata.Topic(name)
		if topic == nil {
			continue
		}
		for _, p := range topic.Partitions() {
			racks := uint64(0)
			for _, id := range p.Replicas {
				if b := metadata.Broker(id); b != nil && b.Rack != nil {
					racks += chance.Text(*b.Rack)
				}
			}
			sum = chance.Combine(chance.Combine(sum, chance.Text(string(topic.ID[:]))), racks)
		}
	}
	return sum
}
