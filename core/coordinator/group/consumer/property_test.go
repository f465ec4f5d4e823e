package consumer_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// client simulates a consumer that adopts each assignment it receives. Responses may be lost.
type client struct {
	id, instance string
	names        []string
	regex        string
	epoch        int32
	// owned is the set being consumed, and assigned the last assignment received.
	owned, assigned map[topicPartition]bool
	// full makes the next heartbeat carry all fields, as after a lost response.
	full bool
}

type topicPartition struct {
	topic     kafka.TopicID
	partition int32
}

// join resets the client so that its next heartbeat joins.
func (c *client) join() {
	c.epoch, c.full = 0, true
	c.owned, c.assigned = map[topicPartition]bool{}, map[topicPartition]bool{}
}

// request returns the client's next heartbeat.
func (c *client) request() *kmsg.ConsumerGroupHeartbeatRequest {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID, q.MemberEpoch = 1, "g", c.id, c.epoch
	if c.instance != "" {
		q.InstanceID = &c.instance
	}
	if c.full {
		q.RebalanceTimeoutMillis = 30_000
		q.SubscribedTopicNames = append([]string{}, c.names...)
		regex := c.regex
		q.SubscribedTopicRegex = &regex
	}
	q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for at := range c.owned {
		topic := kmsg.NewConsumerGroupHeartbeatRequestTopic()
		topic.TopicID, topic.Partitions = at.topic, []int32{at.partition}
		q.Topics = append(q.Topics, topic)
	}
	return q
}

// onResponse handles a heartbeat response.
func (c *client) onResponse(a *kmsg.ConsumerGroupHeartbeatResponse) {
	switch kafka.ErrorCode(a.ErrorCode) {
	case kafka.None:
	case kafka.ErrUnreleasedInstanceID:
		return
	default:
		c.join()
		return
	}
	c.epoch, c.full = a.MemberEpoch, false
	if a.Assignment == nil {
		return
	}
	c.assigned = map[topicPartition]bool{}
	for _, t := range a.Assignment.Topics {
		for _, p := range t.Partitions {
			c.assigned[topicPartition{t.TopicID, p}] = true
		}
	}
	c.adoptAssignment()
}

// adoptAssignment replaces the owned partitions with the assigned ones.
func (c *client) adoptAssignment() {
	c.owned = map[topicPartition]bool{}
	for at := range c.assigned {
		c.owned[at] = true
	}
}

// beat sends a heartbeat and delivers the response, unless lost is set.
func (w *world) beat(c *client, lost bool) {
	d := w.send(c.request())
	if lost {
		// The client keeps its partitions and sends a full heartbeat next.
		c.full = true
		return
	}
	c.onResponse(d.Responses[0].Response.(*kmsg.ConsumerGroupHeartbeatResponse))
}

// holders returns each partition's owners according to the log, including pending revocations.
func holders(w *world) map[topicPartition][]string {
	held := map[topicPartition][]string{}
	members := map[string]*record.ConsumerGroupCurrentMemberAssignmentValue{}
	for _, r := range compacted(w.log, false) {
		if r, ok := r.(*record.ConsumerGroupCurrentMemberAssignment); ok {
			members[r.MemberID] = r.Value
		}
	}
	for id, value := range members {
		for _, topics := range [][]record.AssignedPartitions{
			value.AssignedPartitions, value.PartitionsPendingRevocation} {
			for _, t := range topics {
				for _, p := range t.Partitions {
					at := topicPartition{t.TopicID, int32(p)}
					held[at] = append(held[at], id)
				}
			}
		}
	}
	return held
}

// checkSingleOwner checks that no partition has two owners, either in the log or among the clients
// that are at their current epoch.
func checkSingleOwner(t *rapid.T, w *world, clients []*client) {
	t.Helper()
	held := holders(w)
	for at, ids := range held {
		if len(ids) > 1 {
			t.Fatalf("%v is held by %v", at, ids)
		}
	}
	epochs := map[string]int32{}
	for _, m := range w.group.Describe(w.call()).Members {
		epochs[m.MemberID] = m.MemberEpoch
	}
	owners := map[topicPartition]string{}
	for _, c := range clients {
		if epoch, member := epochs[c.id]; !member || epoch != c.epoch {
			continue
		}
		for at := range c.owned {
			if other, taken := owners[at]; taken {
				t.Fatalf("%v is read from by %s and %s at current epochs", at, other, c.id)
			}
			owners[at] = c.id
		}
	}
}

// state dumps a group's persistent state.
func state(w *world, g *consumer.Group) string {
	var out strings.Builder
	described := g.Describe(w.call())
	fmt.Fprintln(&out, g.Exists(), g.State(), g.Empty(), g.Size(), described.Epoch,
		described.AssignmentEpoch, described.AssignorName)
	for _, m := range described.Members {
		fmt.Fprintln(&out, m)
	}
	for _, name := range []string{"a", "ab", "b", "none"} {
		fmt.Fprint(&out, g.Subscribed(name), " ")
	}
	fmt.Fprintln(&out, g.Internals())
	return out.String()
}

// checkLoaded checks that replaying the log, compacted or not, reproduces the live group.
func checkLoaded(t *rapid.T, w *world) {
	t.Helper()
	live := state(w, w.group)
	for _, log := range [][]record.Record{
		w.log, compacted(w.log, true), compacted(w.log, false)} {
		if diff := cmp.Diff(live, state(w, loaded(log))); diff != "" {
			t.Fatal(diff)
		}
	}
}

// converge lets all clients heartbeat, and checks that the group becomes Stable.
func converge(t *rapid.T, w *world, clients []*client) {
	for range 60 {
		w.pass(w.now.Plus(11*time.Second), nil)
		for _, c := range clients {
			w.beat(c, false)
		}
	}
	if got := w.group.State(); got != consumer.GroupStable && len(clients) > 0 {
		t.Fatalf("the group is %s after all have done what they are told", got)
	}
}

// checkConverged checks that every subscribed partition is owned by exactly one subscriber.
func checkConverged(t *rapid.T, w *world, clients []*client) {
	for name, size := range w.topics.sizes {
		wanted := 0
		for _, c := range clients {
			if c.subscribes(name) {
				wanted++
			}
		}
		for p := range size {
			owners := 0
			for _, c := range clients {
				if c.owned[topicPartition{w.topics.ids[name], p}] {
					owners++
					if !c.subscribes(name) {
						t.Fatalf("%s reads %s, which it does not want", c.id, name)
					}
				}
			}
			if owners != min(wanted, 1) {
				t.Fatalf("%s-%d has %d owners, %d want it", name, p, owners, wanted)
			}
		}
	}
}

func (c *client) subscribes(name string) bool {
	return slices.Contains(c.names, name) || c.regex == "a.*" && strings.HasPrefix(name, "a") ||
		c.regex == "b|ab" && (name == "b" || name == "ab")
}

// drawSubscription gives a client a random subscription.
func (c *client) drawSubscription(t *rapid.T) {
	c.names = rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"a", "ab", "b", "a\nb"}), 0, 3,
		rapid.ID[string]).Draw(t, "names")
	c.regex = rapid.SampledFrom([]string{"", "", "a.*", "b|ab"}).Draw(t, "regex")
	c.full = true
}

// clientSet holds the clients of one run.
type clientSet struct {
	w       *world
	clients []*client
	joined  int
}

func (s *clientSet) pick(t *rapid.T) *client {
	if len(s.clients) == 0 {
		t.Skip("nobody is there")
	}
	return s.clients[rapid.IntRange(0, len(s.clients)-1).Draw(t, "who")]
}

func (s *clientSet) drop(c *client) {
	s.clients = slices.DeleteFunc(s.clients, func(o *client) bool { return o == c })
}

func (s *clientSet) join(t *rapid.T) {
	s.joined++
	c := &client{id: fmt.Sprintf("m%d", s.joined)}
	if rapid.IntRange(0, 3).Draw(t, "static") == 0 {
		c.instance = rapid.SampledFrom([]string{"one", "two"}).Draw(t, "instance")
	}
	c.drawSubscription(t)
	c.join()
	s.w.beat(c, rapid.IntRange(0, 9).Draw(t, "lost") == 0)
	s.clients = append(s.clients, c)
}

func (s *clientSet) leave(t *rapid.T) {
	c := s.pick(t)
	q := c.request()
	q.MemberEpoch = -1
	if c.instance != "" && rapid.Bool().Draw(t, "comes back") {
		q.MemberEpoch = -2
	}
	s.w.send(q)
	s.drop(c)
}

// failHeartbeat sends a heartbeat whose records are not written.
func (s *clientSet) failHeartbeat(t *rapid.T) {
	c := s.pick(t)
	d, _ := s.w.group.Heartbeat(s.w.call(), 0, c.request())
	c.full = true
	if d.Volatile {
		s.reload(t)
	}
	s.w.verify()
}

func (s *clientSet) changeTopics(t *rapid.T) {
	name := rapid.SampledFrom([]string{"a", "ab", "b"}).Draw(t, "topic")
	size := s.w.topics.sizes[name] + 1
	if rapid.IntRange(0, 2).Draw(t, "gone") == 0 {
		size = 0
	}
	s.w.topics = s.w.topics.with(map[string]int32{name: size})
}

func (s *clientSet) reload(t *rapid.T) {
	s.w.log = compacted(s.w.log, rapid.Bool().Draw(t, "tombstones"))
	s.w.group = loaded(s.w.log)
	s.w.group.Resume(s.w.call())
}

// onePerInstance keeps only the first client of each instance ID.
func (s *clientSet) onePerInstance() {
	seen := map[string]bool{}
	s.clients = slices.DeleteFunc(s.clients, func(c *client) bool {
		taken := c.instance != "" && seen[c.instance]
		seen[c.instance] = true
		return taken
	})
}

// The invariants hold after every step of a random run with joins, leaves, crashes, subscription
// changes, static rejoins, lost responses, topic changes and broker restarts. Once the faults stop,
// the group converges.
//
//soak:random
func TestInvariants(t *testing.T) {
	suite.QuickChecks(t, 10)
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld()
		w.reloads = true
		w.topics = w.topics.with(map[string]int32{"a": 3, "ab": 2, "b": 4})
		if rapid.Bool().Draw(t, "interval") {
			w.settings.AssignmentInterval = time.Second
		}
		w.settings.Assignors = rapid.SampledFrom([][]string{{"uniform", "range"},
			{"range", "uniform"}}).Draw(t, "assignors")
		s := &clientSet{w: w}
		t.Repeat(map[string]func(*rapid.T){
			"join":        s.join,
			"beat":        func(t *rapid.T) { w.beat(s.pick(t), false) },
			"beat again":  func(t *rapid.T) { w.beat(s.pick(t), false) },
			"beat lost":   func(t *rapid.T) { w.beat(s.pick(t), true) },
			"beat fails":  s.failHeartbeat,
			"want others": func(t *rapid.T) { s.pick(t).drawSubscription(t) },
			"leave":       s.leave,
			"die":         func(t *rapid.T) { s.drop(s.pick(t)) },
			"restart":     func(t *rapid.T) { s.pick(t).join() },
			"wait": func(t *rapid.T) {
				seconds := rapid.SampledFrom([]int{1, 5, 12, 31}).Draw(t, "seconds")
				w.pass(w.now.Plus(time.Duration(seconds)*time.Second), nil)
			},
			"topics": s.changeTopics,
			"reload": s.reload,
			"": func(t *rapid.T) {
				checkSingleOwner(t, w, s.clients)
				checkLoaded(t, w)
			},
		})
		s.onePerInstance()
		w.reloads = false // most of the remaining heartbeats change nothing
		w.pass(w.now.Plus(2*time.Minute), nil)
		converge(t, w, s.clients)
		checkSingleOwner(t, w, s.clients)
		checkConverged(t, w, s.clients)
		checkLoaded(t, w)
	})
}
