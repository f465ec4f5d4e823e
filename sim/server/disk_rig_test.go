package server_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/sim"
	"odradek/sim/disk"
	"odradek/sim/server"
)

const (
	ordersDir     = "orders-0"
	catalogFile   = "odradek.replicas"
	logStatesFile = "odradek.log-states"
	// rigTimeout bounds the wait for something that must happen, and rigPause the wait for something
	// that may.
	rigTimeout, rigPause = 20 * time.Second, 200 * time.Millisecond
)

// diskRig is a broker whose disks a test changes between runs, and one partition.
type diskRig struct {
	*rig
	node *server.Node
	// peer is the only voter and a second broker. It is nil if node is standalone.
	peer *server.Node
	// topic is the current ID of the topic, and acknowledged has its values by offset.
	topic        kafka.TopicID
	acknowledged map[kafka.Offset][]byte
	sent         int
	key          []byte
}

type rigOptions struct {
	cluster bool
	// dataDirs are the disks besides that of the metadata. Without any, the node has one directory.
	dataDirs []string
	// lowLimits defers partition directories and rewrites the catalogue often.
	lowLimits bool
	// keyBytes is the size of each record's key.
	keyBytes int
}

// newDiskRig starts the nodes, without a topic.
func newDiskRig(t testing.TB, o rigOptions) *diskRig {
	r := &diskRig{rig: newRig(t, sim.Config{Seed: 1})}
	r.key = append(r.key, make([]byte, o.keyBytes)...)
	c := server.Config{ID: 1, Shards: 2, Journal: journal.Options{FileBytes: 64 << 10}}
	c.Boots = func(w *env.World) {
		w.Lower = func(name string, lowest, usual int) int {
			applies := name == "logs created with a directory" || strings.Contains(name, "catalogue")
			if o.lowLimits && applies {
				return lowest
			}
			return usual
		}
	}
	if o.cluster {
		c.Cluster = []kafka.BrokerID{2}
		c.Joins = true
		c.Settings.Flags = []config.Entry{{Name: config.MinInsyncReplicas, Value: "1"}}
	}
	r.node = r.add(c)
	for _, path := range o.dataDirs {
		r.node.LogDirs = append(r.node.LogDirs, r.node.AddDisk(path))
	}
	if o.cluster {
		c.ID, c.Shards = 2, 1
		r.peer = r.add(c)
		r.await("the peer starts", r.peer.Serves)
	}
	r.await("the node starts", r.node.Serves)
	return r
}

func (r *diskRig) add(c server.Config) *server.Node {
	n := r.addNode(c)
	n.ClusterID = kafka.TopicID{7}.String()
	n.KeepDown()
	return n
}

func (r *diskRig) start() { r.startNode(r.node) }

func (r *diskRig) startNode(n *server.Node) {
	n.Start()
	r.world.RunFor(time.Millisecond)
	r.await("the node serves", func() bool { return n.Shards() != nil })
}

func (r *diskRig) stop() {
	r.node.Stop()
	r.await("the node exits", func() bool { return !r.node.Up() })
}

// losePower crashes the node, and discards all that is not durable.
func (r *diskRig) losePower() {
	r.node.Kill()
	for _, d := range r.node.Disks() {
		d.LoseUnsynced()
	}
}

// crashDuringStartup kills the node after it has begun new journals, before it has the metadata.
func (r *diskRig) crashDuringStartup() {
	n := r.node
	n.Disk().AimAt(disk.Place{Verb: disk.Rename, File: "odradek.journal-needed"}, disk.After,
		func() { n.Doom(false) })
	n.Start()
	r.await("the node crashes", func() bool { return !n.Up() })
}

func (r *diskRig) controller() *server.Node {
	if r.peer != nil {
		return r.peer
	}
	return r.node
}

// partition returns the controller's metadata, or nil.
func (r *diskRig) partition() *image.Partition {
	if shards := r.controller().Shards(); shards != nil {
		return shards[0].Metadata().Partition(kafka.TopicPartition{Topic: r.topic})
	}
	return nil
}

// leader returns the node that serves the partition, or nil.
func (r *diskRig) leader() *server.Node {
	p := r.partition()
	for _, n := range []*server.Node{r.node, r.controller()} {
		own := n.Replica("orders", 0)
		if p == nil || p.Leader != n.ID || own == nil || own.Partition.Topic != r.topic {
			continue
		}
		if own.Leads() && own.Log.Failed() == nil && own.HighWatermark() == own.Log.LogEndOffset() {
			return n
		}
	}
	return nil
}

func (r *diskRig) isOnline() bool { return r.leader() != nil }

// create creates the topic with the node as its only replica, after deleting any old one.
func (r *diskRig) create() {
	if !r.topic.IsZero() {
		r.call(r.controller(), &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 1000,
			TopicNames: []string{"orders"}})
	}
	response := r.call(r.controller(), creation("orders", 1))
	result := response.(*kmsg.CreateTopicsResponse).Topics[0]
	if result.ErrorCode != 0 {
		r.t.Fatalf("CreateTopics: %v", kafka.ErrorCode(result.ErrorCode))
	}
	r.topic = result.TopicID
	r.acknowledged = map[kafka.Offset][]byte{}
	r.within(rigPause, r.isOnline)
}

// produce writes a record, if the partition is online.
func (r *diskRig) produce() {
	if !r.isOnline() {
		return
	}
	r.sent++
	value := fmt.Appendf(nil, "<record %d>", r.sent)
	b := batch.NewBuilder()
	b.Append(r.driver.Wall(), r.key, value)
	response := r.call(r.leader(), &kmsg.ProduceRequest{Version: 13, Acks: -1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{{TopicID: r.topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}})
	result := response.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
	if result.ErrorCode != 0 {
		return
	}
	offset := kafka.Offset(result.BaseOffset)
	if old := r.acknowledged[offset]; old != nil {
		r.t.Fatalf("%s and %s are both at offset %d", old, value, offset)
	}
	r.acknowledged[offset] = value
}

// read reports whether a Fetch succeeds. If so, it must return every acknowledged record.
func (r *diskRig) read() bool {
	r.t.Helper()
	if !r.within(rigPause, r.isOnline) {
		return false
	}
	q := kmsg.NewPtrFetchRequest()
	q.Version = 13
	p := kmsg.NewFetchRequestTopicPartition()
	p.PartitionMaxBytes = 1 << 20
	q.Topics = []kmsg.FetchRequestTopic{{TopicID: r.topic,
		Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	result := r.call(r.leader(), q).(*kmsg.FetchResponse).Topics[0].Partitions[0]
	if result.ErrorCode != 0 {
		return false
	}
	found := 0
	for b, rest, err := batch.Next(result.RecordBatches); err == nil; b, rest, err = batch.Next(rest) {
		if value := r.acknowledged[b.BaseOffset()]; value != nil && bytes.Contains(b, value) {
			found++
		}
	}
	if found < len(r.acknowledged) {
		r.t.Fatalf("the partition serves %d of %d acknowledged records", found, len(r.acknowledged))
	}
	return true
}

func (r *diskRig) expectOnline() {
	r.t.Helper()
	for range 5 {
		r.await("the partition is online", r.isOnline)
		if r.read() {
			return
		}
	}
	r.t.Fatal("the leader rejects every Fetch")
}

func (r *diskRig) expectOffline() {
	r.t.Helper()
	if r.within(3*time.Second, r.isOnline) {
		r.t.Fatalf("the partition is online: %+v", r.partition())
	}
}

// home returns the position in LogDirs of the running node's replica, or -1.
func (r *diskRig) home() int {
	for _, shard := range r.node.Shards() {
		if path, ok := shard.LogDirOf(kafka.TopicPartition{Topic: r.topic}); ok {
			return slices.IndexFunc(r.node.LogDirs, func(d sim.LogDir) bool { return d.Path == path })
		}
	}
	return -1
}

// move moves the replica to the next directory. It returns before the controller knows the result.
func (r *diskRig) move() (moved bool) {
	to := (r.home() + 1) % len(r.node.LogDirs)
	r.call(r.node, &kmsg.AlterReplicaLogDirsRequest{Version: 2,
		Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{Dir: r.node.LogDirs[to].Path,
			Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: "orders", Partitions: []int32{0}}}}}})
	return r.within(time.Second, func() bool { return r.home() == to })
}

// assign reassigns the partition, and reports whether that completes within a timeout.
func (r *diskRig) assign(timeout time.Duration, replicas ...int32) bool {
	r.reassign(r.peer, "orders", replicas...)
	return r.within(timeout, func() bool {
		p := r.partition()
		return len(p.Replicas) == len(replicas) && len(p.ISR) == len(replicas) &&
			int32(p.Replicas[0]) == replicas[0] && r.isOnline()
	})
}

// backUpDir copies the files of a directory, and returns the function that writes them back.
func backUpDir(d *disk.Disk, dir string) (restore func()) {
	names := d.Names(dir)
	contents := make([][]byte, len(names))
	for i, name := range names {
		contents[i], _ = d.Contents(dir + "/" + name)
	}
	return func() {
		for i, name := range names {
			d.Put(dir+"/"+name, contents[i])
		}
	}
}
