package janitor

import (
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/remote"
	"odradek/sim/simobjects"
)

const wrongStoreMessage = "not the store that this cluster uses"

func at(url string) config.Entry { return config.Entry{Name: config.RemoteStorageURL, Value: url} }

// moveAway empties the bucket, and returns a function that copies its objects back.
func (s *site) moveAway() (copyBack func()) {
	objects := map[string][]byte{}
	for _, key := range s.store.Keys("") {
		objects[key] = s.store.Peek(key)
		s.store.Tamper(key, nil)
	}
	return func() {
		for key, data := range objects {
			s.store.Tamper(key, data)
		}
	}
}

func (n *node) startOver() {
	n.commit(&record.ConfigRecord{ResourceType: record.BrokerResource,
		Name: config.RemoteStorageInUse})
	n.run(time.Second)
}

func (n *node) restartAt(url string) *node {
	n.stopped = true
	n = n.start(n.history, at(url))
	n.run(time.Minute)
	return n
}

func (n *node) expectInUse(want string) {
	n.t.Helper()
	if got := storeInUse(n.image); got != want {
		n.t.Fatalf("the store in use is %q; want %q", got, want)
	}
}

func TestStoreIsRecordedWhileATopicIsTiered(t *testing.T) {
	n := newSite(t).newCluster(at("s3://a"))
	end := n.store.Begin(simobjects.Outage{Writes: true, Err: env.ErrDenied})
	id := n.create("events", true)
	n.run(time.Minute)
	n.expectInUse("") // the URL may still be corrected
	end()
	n.deposed = true // nothing can be committed
	n.run(time.Minute)
	n.expect(id, "", 0, 0)
	n.deposed = false
	n.run(time.Minute)
	n.expect(id, remote.Live, 1, 1)
	n.expectInUse("s3://a")
	n.startOver()
	n.expectInUse("s3://a")
	n = n.restartAt("s3://copy")
	n.expectInUse("s3://copy")

	n.moveAway()
	n = n.restartAt("s3://typo")
	n.commit(remove(id))
	n.run(time.Second)
	n.expectInUse("")
	n.expectFailing(false)
	n.expectIdle()
}

func TestAnotherStoreIsRejectedUntilTheOperatorStartsOver(t *testing.T) {
	for name, fill := range map[string]func(n *node, former func()){
		"empty":                     func(*node, func()) {},
		"once used by this cluster": func(_ *node, former func()) { former() },
		"with the topics of another cluster": func(n *node, _ func()) {
			other := n.newCluster()
			other.filled("theirs")
			other.stopped = true
			n.store.Tamper(remote.OwnerKey, nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newSite(t).newCluster(at("s3://wrong"))
			n.commit(remove(n.filled("old")))
			n.run(time.Minute)
			former := n.moveAway()
			n = n.restartAt("s3://right")
			id := n.filled("events")
			n.stopped = true
			n.moveAway()
			fill(n, former)
			n = n.restartAt("s3://wrong")
			n.create("fresh", true)
			n.run(grace)
			n.expectFailing(true)
			n.expectLogged("s3://wrong has none of the tiered topics, which the cluster has stored in "+
				"s3://right", 1)
			if n.writes() != 0 {
				t.Fatalf("%d writes to the wrong store", n.writes())
			}
			n.startOver()
			n.expect(id, remote.Live, n.owner().Generation, 1)
			n.expectInUse("s3://wrong")
			n.expectFailing(false)
		})
	}
}

func TestEmptiedStoreHealsWhenItsObjectsReturn(t *testing.T) {
	n := newSite(t).newCluster()
	id := n.filled("events")
	copyBack := n.moveAway()
	// A leader has not noticed, and uploads a segment that it cannot commit.
	n.upload(id, 1, 1)
	n.store.Tamper(remote.TopicPrefix(id)+"0/manifest", nil)
	before, fresh := n.writes(), n.create("fresh", true)
	n.run(grace)
	if n.expectLogged(wrongStoreMessage, 1); n.writes() != before {
		t.Fatal("the controller wrote to the emptied store")
	}
	copyBack()
	n.run(time.Minute)
	n.expect(id, remote.Live, 1, 6)
	n.expect(fresh, remote.Live, 1, 1)
	n.expectFailing(false)
}

func TestGenerationNeverDecreases(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		n := newSite(t).newCluster()
		id := n.filled("events")
		copyBack := n.moveAway()
		n.startOver()
		fresh := n.filled("fresh")
		n.expect(fresh, remote.Live, 2, 5)
		if copyBack(); restarts {
			n = n.restart()
		} else {
			n.store.Tamper(topicKey(fresh), nil) // only the term remembers generation 2
			n.janitor.Recheck(id)
		}
		n.run(time.Minute)
		n.expect(id, remote.Live, 3, 5)
		n.expect(fresh, remote.Live, 3, 5)
		n.expectFailing(false)
		n.run(3 * censusPauseMax) // no leader stores a manifest
		n.expectIdle()
	}
}
