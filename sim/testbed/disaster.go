package testbed

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/client/admin/restore"
	"odradek/client/gateway"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/statetopic"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/sim/client"
	"odradek/sim/cluster"
	"odradek/sim/fault"
	simgateway "odradek/sim/gateway"
	"odradek/sim/simobjects"
)

// With Config.Tiered, state topics are uploaded every uploadInterval, and others within lossWindow.
const (
	uploadInterval = 200 * time.Millisecond
	lossWindow     = 3 * uploadInterval
)

// restoreFaultTime is how long a restore runs under the faults of the cluster.
const restoreFaultTime = 12 * time.Second

// disaster is the state of a run with Config.Tiered.
type disaster struct {
	bucket *simobjects.Bucket
	// held are the prefixes to which brokers cannot write.
	held []string
	// calm keeps faults.pace from resuming the faults of the cluster.
	calm bool
	// committed are the transactions that the auditor saw in lost clusters. attempts counts all of
	// their commit attempts.
	committed []*Commit
	attempts  int
}

// tier enables tiered storage for the topics that are not state topics and do not disable it.
func (b *Bed) tier(topics []gateway.TopicSpec) []gateway.TopicSpec {
	topics = slices.Clone(topics)
	for i, t := range topics {
		decided := slices.ContainsFunc(t.Configs,
			func(c gateway.TopicConfig) bool { return c.Name == config.RemoteStorageEnable })
		isState := statetopic.Of(t.Name, string(t.State)) != ""
		if b.config.Tiered && !decided && !isState && t.Name != receipts().Topic {
			topics[i].Configs = append(slices.Clone(t.Configs),
				gateway.TopicConfig{Name: config.RemoteStorageEnable, Value: "true"})
		}
	}
	return topics
}

// HoldUploads makes the uploads of existing partitions fail until LoseCluster.
func (b *Bed) HoldUploads(partitions ...gateway.TopicPartition) {
	for _, p := range partitions {
		b.Do("find "+p.String(), func(g gateway.Gateway) error {
			topics, err := g.DescribeTopics([]string{p.Topic})
			if err != nil {
				return err
			}
			if topics[0].Partitions == 0 {
				return fmt.Errorf("topic %s is unknown", p.Topic)
			}
			id := kafka.TopicPartition{Topic: topics[0].ID, Partition: kafka.Partition(p.Partition)}
			b.disaster.held = append(b.disaster.held, remote.PartitionPrefix(id))
			return nil
		})
	}
}

// heldStore is a broker's store, which obeys HoldUploads.
type heldStore struct {
	*simobjects.Client
	disaster *disaster
}

// Put implements env.ObjectStore.
func (s heldStore) Put(t *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	for _, prefix := range s.disaster.held {
		if strings.HasPrefix(q.Key, prefix) {
			return "", fmt.Errorf("put %s: %w", q.Key, env.ErrDenied)
		}
	}
	return s.Client.Put(t, q)
}

// AwaitUploads suspends the cluster's faults until the bucket must have all that was committed
// before the call, except in the partitions of HoldUploads.
func (b *Bed) AwaitUploads() {
	b.suspendFaults()
	b.endLastingFaults() // a broker cannot upload records that it cannot read
	b.Sync()
	const settled = SessionTimeout + 2*lossWindow
	began := b.World.Now()
	// A request that an earlier outage has left hanging may time out later than RecoveryTimeout.
	hangsUntil := b.disaster.bucket.DisturbedUntil
	for b.World.Now().Plus(healInterval) < hangsUntil && !b.Failed() {
		b.Wait(healInterval)
	}
	b.require("upload", func() bool {
		return b.World.Now().Since(max(began, b.disaster.bucket.DisturbedUntil)) > settled
	})
	b.disaster.calm = false
}

// suspendFaults ends the faults of the cluster, and waits until its brokers serve.
func (b *Bed) suspendFaults() {
	b.disaster.calm = true
	b.World.Plan().Suspend(fault.Everything())
	b.World.Relieve()
	b.awaitBrokers()
}

// LoseCluster replaces the brokers by ones with empty disks. Instances keep running, unless StopAll
// has stopped them. Call it after Run, or in an Operation that holds input back.
//
// Afterwards RecordsOf has what the auditor had read of the lost topics, and Committed starts with
// the transactions that it had seen. Both are complete if the instances were stopped before a Sync.
// The cluster has no faults, and the auditor reads nothing, until RestoreCluster.
func (b *Bed) LoseCluster() {
	b.suspendFaults()
	b.require("produce the input", b.fed)
	b.audit.stopped = true
	b.require("stop the auditor", b.audit.done)
	b.disaster.committed = b.Committed()
	b.audit.dropTopics()
	for _, n := range b.cluster.Nodes {
		n.Kill()
		n.Disk().Heal()
		cluster.RestoreFiles(n.Disk(), nil)
	}
	b.cluster.BeginHistory()
	b.disaster.held = nil
	for _, n := range b.cluster.Nodes {
		n.Start()
	}
	b.Reach("cluster.lost")
	b.Wait(tick)
	b.awaitBrokers()
}

// RestoreCluster repeats `odradek remote restore --all --yes` until it succeeds. Records and Topic
// then refer to the restored topics, which the auditor reads from their start.
func (b *Bed) RestoreCluster() {
	err := error(client.ErrGone)
	b.tester.Spawn(0, "restore", func(t *task.Task, w *env.World) {
		for err != nil {
			t.Sleep(4 * tick)
			err = b.restore(t, w)
		}
	})
	restored := func() bool { return err == nil }
	b.disturbRestore(restored)
	if !b.Await(restored) {
		b.fail(RuleCluster, "tester", "the restore fails: %v", err)
		return
	}
	b.Reach("cluster.restored")
	b.disaster.attempts = len(b.commits)
	b.CreateTopics([]gateway.TopicSpec{{Name: receipts().Topic, Partitions: 1}})
	b.startAuditor()
	b.disaster.calm = false
}

// disturbRestore allows the faults of the cluster for a while, unless the fault phase is over.
// faults.pace would suspend them, because nothing is committed during a restore.
func (b *Bed) disturbRestore(restored func() bool) {
	if !b.faults.active {
		return
	}
	b.World.Plan().Suspend(0)
	end := b.World.Now().Plus(restoreFaultTime)
	b.Await(func() bool { return restored() || b.World.Now() > end })
	b.suspendFaults()
	b.endLastingFaults()
}

func (b *Bed) restore(t *task.Task, w *env.World) error {
	command := restore.Client{Bucket: &remote.Bucket{Store: b.disaster.bucket, Random: w.Random},
		Cluster: b.link(w), Now: w.Clock.Wall}
	run := func(options restore.Options) error {
		options.Wait = RecoveryTimeout / 2
		plan, err := command.Plan(t, options)
		if err != nil {
			return err
		}
		return plan.Apply(t)
	}
	err := run(restore.Options{})
	for _, choice := range choicesIn(err) {
		err = errors.Join(err, run(choice))
	}
	return err
}

// choicesIn answers the restore's requests to choose between a restored topic and its placeholder.
// They arise if a cluster is lost before it has marked the placeholder as deleted in the bucket.
func choicesIn(err error) (choices []restore.Options) {
	request := regexp.MustCompile(
		`restore topic (\S+): .*choose one:(?:\n  --id .*)*?\n  --id (\S+)  restoring`)
	for _, match := range request.FindAllStringSubmatch(fmt.Sprint(err), -1) {
		if id, err := kafka.ParseTopicID(match[2]); err == nil {
			choices = append(choices, restore.Options{Topics: []string{match[1]}, ID: id})
		}
	}
	return choices
}

func (b *Bed) link(w *env.World) simgateway.RestoreLink {
	options := client.Options{World: w, ClientID: "restore",
		Stamp:    func() int64 { return 0 },
		Complain: func(text string) { b.World.Fail("restore", text) },
	}
	address := func(id kafka.BrokerID) env.Address { return b.cluster.Nodes[max(id, 1)-1].Address() }
	return simgateway.RestoreLink{Options: options, Address: address}
}
