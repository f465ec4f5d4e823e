package janitor

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/remote"
	"odradek/dev/testkit/suite"
	"odradek/sim/simobjects"
)

func (n *node) runUntilPurging(id kafka.TopicID) {
	n.runUntil(2*grace, func() bool { return n.topic(id).State == remote.Purging })
}

func TestPurgeFollowsTheGracePeriod(t *testing.T) {
	n := newSite(t).newCluster()
	id := n.filled("events")
	n.commit(remove(id))
	again := n.filled("events")
	for _, jump := range []time.Duration{1000 * time.Hour, -1000 * time.Hour, 5000 * time.Hour} {
		n.run(grace / 4)
		n.wallJump = jump
		n = n.restart()
	}
	n.run(grace/4 - time.Minute)
	n.expect(id, remote.Deleted, 1, 5)
	n.expectMetric("odradek_remote_deleted_topics", 1)
	n.changes = nil
	n.run(3*grace/checkpoints + purgeTime)
	n.expect(id, "", 0, 0)
	n.expect(again, remote.Live, 1, 5)
	n.expectMetric("odradek_remote_purged_topics_total", 1)
	n.expectIdle()
	var order []string
	for _, c := range n.changes {
		if c.New == nil {
			order = append(order, c.Key[strings.LastIndexAny(c.Key, "./")+1:])
		}
	}
	if got := fmt.Sprint(order); got != "[manifest segment segment segment topic]" {
		t.Errorf("order of deletions: %s", got)
	}
}

func TestNextControllerPurgesTheLastTopic(t *testing.T) {
	n := newSite(t).newCluster()
	id := n.filled("events")
	n = n.restart(remove(id))
	n.run(grace + purgeTime)
	n.expect(id, "", 0, 0)
}

func TestOffsetsOutliveRestorableTopics(t *testing.T) {
	n := newSite(t).newCluster()
	offsets, id := n.create(kafka.ConsumerOffsetsTopic, false), n.filled("events")
	n.commit(remove(id))
	n.run(time.Minute)
	id = n.restore(id, 1)
	n.run(3 * grace)
	n.expect(offsets, remote.Deleted, 1, 1)
	n.createWithID("events", id, true)
	n.run(time.Second)
	n.expect(offsets, remote.Live, 1, 1)
	n.commit(remove(id))
	n.run(grace + purgeTime)
	if keys := n.store.Keys(remote.TopicsPrefix); len(keys) > 0 {
		t.Errorf("left: %q", keys)
	}
}

func TestEnablingAgain(t *testing.T) {
	n := newSite(t).newCluster()
	id := n.filled("events")
	n.commit(tier("events", false))
	n.run(grace / 2)
	n.expect(id, remote.Deleted, 1, 5)
	n.commit(tier("events", true))
	n.run(2 * grace)
	n.expect(id, remote.Live, 1, 5)

	n.commit(tier("events", false))
	n.runUntilPurging(id)
	n.commit(tier("events", true))
	n.run(20 * time.Second)
	n.expect(id, remote.Purging, 1, 1)
	n.upload(id, 1, 2) // a leader that has not noticed
	n.run(purgeTime)
	n.expect(id, remote.Live, 1, 1)
	n.expectIdle()
}

func TestWritesAfterAPurge(t *testing.T) {
	n := newSite(t).newCluster()
	deleted, disabled := n.filled("deleted"), n.filled("disabled")
	n.commit(remove(deleted), tier("disabled", false))
	n.run(grace + purgeTime)
	n.upload(deleted, 1, 1)
	n.upload(disabled, 1, 1)
	n.store.Tamper(n.store.Keys(remote.TopicPrefix(disabled))[0], nil) // the purge took the segment
	n.commit(tier("disabled", true))
	n = n.restart()
	n.run(grace + purgeTime)
	n.expect(deleted, "", 0, 0)
	n.expect(disabled, remote.Live, 1, 2)
	var m remote.Manifest
	if n.decode(remote.ManifestKey(kafka.TopicPartition{Topic: disabled}), &m); m.End != 0 {
		t.Errorf("the manifest still refers to a purged segment: %+v", m)
	}
}

func TestRestoreRacesWithPurge(t *testing.T) {
	outcomes := map[bool]int{}
	for delay := time.Duration(0); delay < 100*time.Millisecond; delay += 2 * time.Millisecond {
		n := newSite(t).newCluster()
		id := n.filled("events")
		n.commit(remove(id))
		n.runUntil(time.Minute, func() bool { return n.topic(id).State == remote.Deleted })
		n.runUntil(grace, func() bool { return n.topic(id).WaitedMs > (grace * 23 / 24).Milliseconds() })
		n.run(grace - kafka.Milliseconds(n.topic(id).WaitedMs) - 20*time.Millisecond + delay)
		won := !n.restore(id, 1).IsZero()
		outcomes[won]++
		if n.run(2 * grace); won {
			n.expect(id, remote.Restoring, 1, 5)
		} else {
			n.expect(id, "", 0, 0)
		}
		n.expectFailing(false)
	}
	if len(outcomes) != 2 {
		t.Errorf("the race has one outcome: %v", outcomes)
	}
}

func TestRestoredCopyKeepsItsDirectory(t *testing.T) {
	n := newSite(t).newCluster()
	old := n.filled("events")
	n.commit(tier("events", false))
	n.run(time.Second)
	restored := n.createWithID("copy", n.restore(old, 1), true)
	n.commit(tier("events", true))
	n.run(time.Minute)
	n.expectLogged("has taken over", 1)
	n.commit(remove(old))
	n.run(3 * grace)
	if n.expect(restored, remote.Live, 1, 5); n.topic(old).ID != remote.ID(restored) {
		t.Error("the restored topic lost its directory")
	}
	n.expectFailing(false)
}

// The controller stops at each request of a purge in turn, and that request takes effect late.
func TestInterruptedPurge(t *testing.T) {
	for step, reached := 0, true; reached; step++ {
		n := newSite(t).newCluster()
		id := n.filled("events")
		n.commit(tier("events", false))
		n.runUntilPurging(id)
		left, first := step, n
		n.decide = func(node string, q simobjects.Request) simobjects.Fate {
			if left--; node == first.name && left < 0 {
				first.stopped = true
				return simobjects.Fate{Effect: simobjects.LateMax, Response: simobjects.Hang}
			}
			return promptly(node, q)
		}
		n.runUntil(purgeTime, func() bool { return n.stopped })
		reached = n.stopped
		n = n.restart(tier("events", true))
		n.runUntil(purgeTime, func() bool { return n.topic(id).State == remote.Live })
		n.expect(id, remote.Live, 1, 1)
		n.upload(id, 1, 2)
		n.run(purgeTime)
		n.expect(id, remote.Live, 1, 4)
	}
}

func TestLargePurgeDoesNotDelayANewTopic(t *testing.T) {
	n := newSite(t).newCluster()
	id := n.create("large", true)
	n.run(time.Second)
	n.upload(id, 1, 20*sweptMax)
	n.commit(remove(id))
	n.runUntilPurging(id)
	n.run(time.Second)
	small := n.create("small", true)
	n.runUntil(purgeTime, func() bool { return n.objects(small) > 0 })
	if n.objects(id) < 10*sweptMax {
		t.Errorf("the new topic waited until %d objects were left", n.objects(id))
	}
	n.run(purgeTime)
	n.expect(id, "", 0, 0)
}

func (s *site) unreliably(string, simobjects.Request) simobjects.Fate {
	late := time.Duration(s.random.Int64N(int64(simobjects.LateMax)))
	fate := promptly("", simobjects.Request{})
	switch s.random.IntN(20) {
	case 0:
		fate.Dropped, fate.Err = true, env.ErrUnavailable
	case 1:
		fate.Err = env.ErrUnavailable
	case 2, 3:
		fate.Effect, fate.Err = late, env.ErrUnavailable
	case 4:
		fate.Effect, fate.Response = late, late+time.Millisecond
	case 5:
		fate.Garble = s.Uint64() | 1<<20
	}
	return fate
}

// Random changes, failovers and faults must delete only from a Purging directory, and converge.
func TestRandomHistories(t *testing.T) {
	seeds := uint64(5)
	if suite.Long() {
		seeds = 150
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := newSite(t)
			s.random, s.decide = rand.New(rand.NewPCG(seed, 2)), s.unreliably
			n := s.newCluster()
			n.create(kafka.ConsumerOffsetsTopic, false)
			s.store.Observe(func(c simobjects.Change) { checkDeletion(s, c) })
			var all []*node
			for range 40 {
				all = append(all, n)
				n = randomStep(n)
			}
			s.decide = promptly
			for _, old := range all {
				old.stopped = old != n
			}
			n = n.restart() // a directory that a delayed write has created is found by the next term
			n.run(time.Minute)
			n = n.restart()
			n.run(2*grace + purgeTime)
			want := 0
			for topic := range n.image.Topics() {
				if n.janitor.term.isStored(n.image, topic.ID) {
					n.expect(topic.ID, remote.Live, 1, s.objects(topic.ID))
					want += s.objects(topic.ID)
				}
			}
			if keys := s.store.Keys(remote.TopicsPrefix); len(keys) != want {
				t.Errorf("%d objects; want %d: %q\n%q", len(keys), want, keys, n.logs)
			}
			n.expectFailing(false)
			n.expectIdle()
		})
	}
}

func checkDeletion(s *site, c simobjects.Change) {
	if c.New != nil {
		return
	}
	key := remote.TopicKey(c.Key[:len(remote.TopicPrefix(kafka.TopicID{}))])
	data := s.store.Peek(key)
	if c.Key == key {
		data = c.Old
	}
	var topic remote.Topic
	if err := remote.DecodeDocument(key, data, &topic); err != nil || topic.State != remote.Purging {
		s.t.Errorf("%s deleted %s of a topic that is %q: %v", c.Node, c.Key, topic.State, err)
	}
}

// randomStep changes a topic or the controller, and returns the active controller.
func randomStep(n *node) *node {
	name := fmt.Sprint("topic", n.random.IntN(3))
	topic := n.image.Topic(name)
	switch choice := n.random.IntN(10); {
	case choice < 2:
		n.deposed, n.stopped = true, choice == 0
		n = n.start(n.history)
	case topic == nil:
		n.create(name, true)
	case choice < 3:
		n.commit(&record.RemoveTopicRecord{TopicID: topic.ID})
	case choice < 7:
		n.commit(tier(name, choice%2 == 0))
	case n.topic(topic.ID).State == remote.Live && n.objects(topic.ID) == 1:
		n.upload(topic.ID, 1, 2)
	}
	pauses := []time.Duration{time.Millisecond, time.Second, time.Minute, grace + time.Minute}
	n.run(pauses[n.random.IntN(len(pauses))])
	return n
}

func TestTopicWrittenAfterItsDeletionIsPurged(t *testing.T) {
	n := newSite(t).newCluster()
	n.filled("other")
	id := n.create("late", true)
	n.run(time.Second)
	key := remote.TopicKey(remote.TopicPrefix(id))
	delayed := n.store.Peek(key)
	n.store.Tamper(key, nil)
	n = n.restart(n.deleteTopic(id)...)
	n.run(10 * time.Second)
	n.store.Tamper(key, delayed)
	n.run(3 * grace)
	n.expect(id, "", 0, 0)
	n.expectIdle()
}
