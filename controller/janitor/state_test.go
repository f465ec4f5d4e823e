package janitor

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/protocol/statetopic"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/sim/simobjects"
)

var withBucket = config.Entry{Name: config.RemoteStorageURL, Value: "s3://bucket"}

func TestStateTopicsAreRegisteredWithoutTiering(t *testing.T) {
	n := newSite(t).newCluster(withBucket)
	schemas := n.create(statetopic.SchemasTopic, false)
	queues := n.create(kafka.ShareGroupStateTopic, false)
	n.create(kafka.TransactionStateTopic, false)
	n.create("plain", false)
	n.commit(partition(schemas, 1))
	n.run(time.Second)
	n.upload(schemas, 1, 0)
	n.run(2 * time.Minute)
	var b remote.Backup
	n.decode(remote.BackupKey(1), &b)
	if len(b.Tiered) != 1 || len(b.Topics) != 1 || b.QueueMirror != remote.ID(queues) {
		t.Errorf("the backup is %+v", b)
	}
	if got := n.topic(schemas).Manifests; got != 1 {
		t.Errorf("%d manifests are recorded", got)
	}
	n.commit(set(record.TopicResource, statetopic.SchemasTopic, statetopic.Setting, statetopic.None))
	n.run(time.Second)
	n.expect(schemas, remote.Deleted, 1, 2)
	n.expect(queues, remote.Live, 1, 1)
	n.commit(set(record.BrokerResource, "", "remote.storage.state.backup.enable", "false"))
	n.run(grace + 2*purgeTime)
	n.expect(queues, "", 0, 0)
}

func TestTheDefaultStoreHasStateOnlyWithATieredTopic(t *testing.T) {
	n := newSite(t).newCluster()
	schemas := n.create(statetopic.SchemasTopic, false)
	n.run(time.Minute)
	n.expect(schemas, "", 0, 0)
	n.filled("events")
	n.expect(schemas, remote.Live, 1, 1)
}

func TestStateIsBackedUpOnceAllVotersHaveTheStore(t *testing.T) {
	n := newSite(t).newCluster(withBucket, config.Entry{Name: "node.id", Value: "2"},
		config.Entry{Name: "listeners", Value: "PLAINTEXT://b:9092,CONTROLLER://b:9093"},
		config.Entry{Name: "controller.quorum.voters", Value: "2@b:9093,3@c:9093"})
	register := func(level int16) {
		n.commit(&record.RegisterControllerRecord{ControllerID: 3,
			Features: []record.Feature{{Name: controller.TieringFeature, Max: level}}})
	}
	register(0)
	schemas := n.create(statetopic.SchemasTopic, false)
	n.run(time.Minute)
	n.expect(schemas, "", 0, 0)
	register(remote.FeatureLevel)
	n.run(time.Second)
	n.expect(schemas, remote.Live, 1, 1)
}

func TestStateTopicsDoNotTakeALostClustersStore(t *testing.T) {
	for _, losesOwner := range []bool{false, true} {
		lost := newSite(t).newCluster(withBucket)
		lost.filled("events")
		lost.stopped = true
		if losesOwner {
			lost.store.Tamper(remote.OwnerKey, nil)
		}
		fresh := lost.newCluster(withBucket)
		fresh.create(statetopic.SchemasTopic, false)
		fresh.run(time.Hour)
		fresh.expectFailing(true)
		if fresh.writes() > 0 {
			t.Errorf("owner lost: %v, %d writes", losesOwner, fresh.writes())
		}
	}
}

func TestAFullStoreIsPurgedAfterTheGracePeriod(t *testing.T) {
	for _, fullAfter := range []time.Duration{0, grace / 2} {
		n := newSite(t).newCluster()
		id, other := n.filled("events"), n.filled("other")
		fullAt := n.Now().Plus(fullAfter)
		n.decide = func(node string, q simobjects.Request) simobjects.Fate {
			if q.Verb == simobjects.Put && n.Now() >= fullAt && n.objects(id) == 5 {
				return simobjects.Fate{Dropped: true, Err: errors.Join(env.ErrThrottled, env.ErrNoSpace)}
			}
			return promptly(node, q)
		}
		n.commit(n.deleteTopic(id)...)
		n.run(grace - time.Minute)
		if n.objects(id) != 5 {
			t.Fatal("objects are deleted within the grace period")
		}
		n.run(2 * purgeTime)
		n.expect(id, "", 0, 0)
		n.expect(other, remote.Live, 1, 5)
		n.expectFailing(false)
	}
}

func TestOnlyBackupsThatARestoreCanNeedAreKept(t *testing.T) {
	lost := newSite(t).newCluster()
	lost.filled("never-restored")
	lost.stopped = true
	lost.direct(func(t *task.Task, b *remote.Bucket) error {
		_, err := b.Swap(t, "restores/7", "", map[string]int{"source": 4})
		return err
	})
	n := lost.newCluster()
	id := n.create("events", true)
	for range 6 {
		n.claim(id)
		n = n.restart()
		n.run(time.Minute)
	}
	const want = "[backups/1 backups/4 backups/5 backups/6 backups/7]"
	if got := fmt.Sprint(n.store.Keys("backups/")); got != want {
		t.Errorf("the store has %s", got)
	}
	n.run(3 * censusPauseMax) // no leader stores a manifest
	n.expectIdle()
}

func TestATieredTopicRecordsItsManifestsUntilItIsPurged(t *testing.T) {
	n := newSite(t).newCluster()
	id := n.filled("events")
	n.run(2 * time.Minute)
	if got := n.topic(id).Manifests; got != 1 {
		t.Errorf("%d manifests are recorded", got)
	}
	n.commit(tier("events", false))
	n.runUntilPurging(id)
	n.commit(tier("events", true))
	n.run(purgeTime)
	n.expect(id, remote.Live, 1, 1)
	if got := n.topic(id).Manifests; got != 0 {
		t.Errorf("%d manifests are recorded after the purge", got)
	}
}
