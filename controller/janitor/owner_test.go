package janitor

import (
	"slices"
	"testing"
	"time"

	"odradek/controller/quorum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/remote"
	"odradek/sim/simobjects"
)

func TestUnusedStoreIsReadOnce(t *testing.T) {
	n := newSite(t).newCluster()
	n.run(time.Second)
	n.create("plain", false)
	n.create(kafka.ConsumerOffsetsTopic, true)
	n.expectIdle()
	n.expectFailing(false)
	if n.requests() != 1 || n.writes() != 0 || len(n.logs) != 0 {
		t.Errorf("requests %v, logs %q", n.store.Requests, n.logs)
	}
}

func TestTopicsAreKeptCurrent(t *testing.T) {
	n := newSite(t).newCluster()
	offsets, id := n.create(kafka.ConsumerOffsetsTopic, false), n.create("events", true)
	plain := n.create("plain", false)
	n.run(time.Second)
	n.expect(id, remote.Live, 1, 1)
	n.expect(offsets, remote.Live, 1, 1)
	n.expect(plain, "", 0, 0)
	n.expectMetric("odradek_remote_owner", 1)
	n.commit(partition(id, 1), set(record.TopicResource, "events", "retention.ms", "-1"))
	n.commit(remove(plain))
	n.upload(offsets, 1, 0)
	n.run(time.Minute)
	if got := n.topic(id); got.Name != "events" || got.Partitions != 2 || got.ReplicationFactor != 1 ||
		got.Configs["retention.ms"] != "-1" {
		t.Errorf("topic: %+v", got)
	}
	want := []remote.ID{remote.ID(id), remote.ID(offsets), remote.ID(n.image.Broker(1).LogDirs[0])}
	if got := n.owner().Witnesses; !slices.Equal(got, want) {
		t.Errorf("witnesses %v; want %v", got, want)
	}
	n.run(3 * censusPauseMax)  // no leader stores a manifest
	n.commit(partition(id, 0)) // as for an election
	n.expectIdle()
}

func TestSecondClusterWritesNothingUntilItClaims(t *testing.T) {
	first := newSite(t).newCluster()
	theirs := first.filled("events")
	second := first.newCluster()
	second.run(time.Minute)
	second.expectIdle()
	second.expectFailing(false)
	ours := second.create("events", true)
	second.run(3 * grace)
	if second.writes() != 0 {
		t.Fatalf("the second cluster made %d writes", second.writes())
	}
	second.expectFailing(true)
	second.expectMetric("odradek_remote_owner", 0)
	second.expectLogged("odradek remote claim", 1)

	second.claim(ours)
	second.run(time.Minute)
	second.expect(ours, remote.Live, 2, 1)
	second.expectFailing(false)
	before := first.writes()
	first.commit(remove(theirs))
	first.run(3 * grace)
	first.expect(theirs, remote.Live, 1, 5)
	if first.writes() != before {
		t.Error("the fenced cluster wrote to the bucket")
	}
}

func TestRestoreIntoAnEmptyCluster(t *testing.T) {
	lost := newSite(t).newCluster()
	a, b := lost.filled("a"), lost.filled("b")
	lost.stopped = true
	n := lost.newCluster()
	a, b = n.restore(a, 2), n.restore(b, 2)
	n.claim(a)
	n.createWithID("a", a, true)
	n.run(3 * grace)
	n.expect(a, remote.Live, 2, 5)
	n.expect(b, remote.Restoring, 2, 5)
	n.createWithID("b", b, true)
	n.run(time.Second)
	n.expect(b, remote.Live, 2, 5)
}

func TestLostChangesStartANewGeneration(t *testing.T) {
	for name, corrupt := range map[string]func(backup *node){
		"restored backup": func(*node) {},
		"lost voters":     func(n *node) { n.epoch += 2 * quorum.GenerationGap },
		"backup that has overtaken the bucket": func(n *node) {
			for range 20 {
				n.append()
			}
		},
		"owner restored too": func(n *node) { n.store.Tamper(remote.OwnerKey, firstOwner(n.site)) },
		"owner lost too":     func(n *node) { n.store.Tamper(remote.OwnerKey, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			n := newSite(t).newCluster()
			enabledLater, known := n.create("enabled later", false), n.filled("known")
			backup := &node{site: n.site, history: n.history}
			n.commit(tier("enabled later", true))
			createdLater := n.filled("created later")
			n.stopped = true
			n.run(time.Second)
			corrupt(backup)
			n = n.start(backup.history)
			n.run(3 * grace)
			n.expect(known, remote.Live, 2, 5)
			n.expect(createdLater, remote.Live, 1, 5)
			n.expect(enabledLater, remote.Live, 1, 1)
			n.expectLogged("does not know", 1)
			n = n.restart()
			n.run(3 * grace)
			n.expect(known, remote.Live, 2, 5)
			n.expect(createdLater, remote.Live, 1, 5)
			n.expectIdle()
		})
	}
}

func TestRecordedDeletionDoesNotProveALostChange(t *testing.T) {
	n := newSite(t).newCluster()
	id := n.filled("events")
	n.commit(tier("events", false))
	n.run(time.Second)
	backup := &node{site: n.site, history: n.history}
	n.commit(tier("events", true))
	n.run(time.Second)
	n.stopped = true
	n.store.Tamper(remote.OwnerKey, firstOwner(n.site)) // as if the witnesses had not changed
	for range 20 {
		backup.append()
	}
	backup.append(set(record.BrokerResource, "", config.RemoteStorageEndedTopics, id.String()))
	n = n.start(backup.history)
	n.run(3 * grace)
	n.expect(id, remote.Live, 1, 5)
}

func firstOwner(s *site) []byte {
	return s.changes[slices.IndexFunc(s.changes,
		func(c simobjects.Change) bool { return c.Key == remote.OwnerKey })].New
}

func TestOnlyARecordedDeletionOutlivesTheLog(t *testing.T) {
	n := newSite(t).newCluster()
	unproven, recorded := n.filled("unproven"), n.filled("recorded")
	end := n.store.Begin(simobjects.Outage{Reads: true, Err: env.ErrUnavailable})
	n.commit(n.deleteTopic(recorded)...)
	n.run(time.Minute)
	n.log = nil // a snapshot has replaced the log
	n = n.restart(remove(unproven))
	n.run(time.Minute)
	end()
	n.run(3 * grace)
	n.expect(unproven, remote.Live, 1, 5)
	n.expect(recorded, "", 0, 0)
	n.expectLogged("odradek remote purge", 1)
	if left := endedTopics(n.image); len(left) > 0 {
		t.Errorf("the metadata still lists %v", left)
	}
}

func TestForkFencesTheOtherSide(t *testing.T) {
	old := newSite(t).newCluster()
	id := old.filled("events")
	fork := old.history
	fork.epoch += 2 * quorum.GenerationGap
	old.start(fork)
	old.run(time.Minute)
	old = old.restart()
	old.run(time.Minute)
	old.expectFailing(true)
	old.commit(remove(id))
	old.run(3 * grace)
	old.expect(id, remote.Live, 2, 5)
}

func TestDeposedControllerDoesNoHarm(t *testing.T) {
	for _, successorFirst := range []bool{false, true} {
		old := newSite(t).newCluster()
		id := old.filled("events")
		end := old.store.Begin(simobjects.Outage{Node: old.name, Reads: true, Err: env.ErrUnavailable})
		old.commit(tier("events", false))
		old.deposed = true
		n := old.start(old.history)
		n.commit(tier("events", true))
		later := n.create("later", true)
		resume := func() {}
		if !successorFirst {
			resume = n.store.Begin(simobjects.Outage{Node: n.name, Reads: true, Err: env.ErrUnavailable})
		}
		n.run(time.Minute)
		end()
		n.run(3 * grace)
		resume()
		n.run(3 * grace)
		n.expect(id, remote.Live, 1, 5)
		n.expect(later, remote.Live, 1, 1)
	}
}

func TestLostOwner(t *testing.T) {
	for name, data := range map[string][]byte{"missing": nil, "corrupt": []byte("x")} {
		t.Run(name, func(t *testing.T) {
			n := newSite(t).newCluster()
			kept, deleted := n.filled("kept"), n.filled("deleted")
			n.store.Tamper(remote.OwnerKey, data)
			n = n.restart(remove(deleted))
			n.run(3 * grace)
			n.expect(kept, remote.Live, 1, 5)
			n.expect(deleted, "", 0, 0)
			n.expectLogged(replacedMessage, 1)

			n.store.Tamper(remote.OwnerKey, data)
			other := n.newCluster()
			own := other.create("own", true)
			other.run(3 * grace)
			other.expect(kept, remote.Live, 1, 5)
			if other.expectFailing(data != nil); data == nil {
				other.expect(own, remote.Live, 2, 1)
			} else if other.writes() != 0 {
				t.Error("another cluster replaced a corrupt owner")
			}
		})
	}
}

func TestLostTopic(t *testing.T) {
	for name, data := range map[string][]byte{"missing": nil, "corrupt": []byte("x")} {
		t.Run(name, func(t *testing.T) {
			n := newSite(t).newCluster()
			id, taken := n.filled("events"), n.create("taken", true)
			n.run(time.Minute)
			n.upload(remote.RestoredID(taken, 1), 1, 3)
			for _, id := range []kafka.TopicID{id, taken} {
				n.store.Tamper(topicKey(id), data)
				n.janitor.Recheck(id)
			}
			n.run(time.Minute)
			n.expect(id, remote.Live, 1, 5)
			if n.expectFailing(true); n.topic(taken).ID == remote.ID(taken) {
				t.Error("the topic took the directory of its restored copy")
			}
		})
	}
}

func TestFailuresAreLoggedOnceAndRetried(t *testing.T) {
	for text, outage := range map[string]simobjects.Outage{
		"cannot reach":       {Reads: true, Writes: true},
		"check the object s": {Writes: true, Err: env.ErrThrottled},
		"credentials":        {Writes: true, Err: env.ErrDenied},
		"so nothing is upl":  {},
	} {
		t.Run(text, func(t *testing.T) {
			s := newSite(t)
			s.store.IgnoresConditions = outage == simobjects.Outage{}
			end, n := s.store.Begin(outage), s.newCluster()
			id := n.create("events", true)
			n.run(time.Hour)
			n.expectFailing(true)
			n.expectMetric("odradek_remote_controller_failing", 1)
			if n.expectLogged(text, 1); n.owner().Generation != 0 || n.requests() > 1000 {
				t.Errorf("owner %+v after %d requests", n.owner(), n.requests())
			}
			s.store.IgnoresConditions = false
			end()
			n.run(2 * time.Minute)
			n.expect(id, remote.Live, 1, 1)
			n.expectFailing(false)
			n.expectLogged("again", 1)
			n.run(3 * censusPauseMax) // no leader stores a manifest
			n.expectIdle()
		})
	}
}
