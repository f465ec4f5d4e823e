package server_test

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/server"
	"odradek/sim/simobjects"
)

const headerValidation = config.CompressedBatchValidation + "=header"

// keyedBatch returns a compressed batch with one record of a key at each offset delta. Its header
// has as many offsets as records.
func keyedBatch(at kafka.Timestamp, key string, deltas ...int32) batch.Batch {
	b := batch.NewBuilder().Compress(batch.Snappy, batch.DefaultLevel).Span(int32(len(deltas) - 1))
	for _, delta := range deltas {
		b.AppendAt(delta, at, batch.Record{Key: []byte(key), Value: []byte("value")})
	}
	return b.Build()
}

// malformedBatches returns batches of 2 offsets with the key "kept" and timestamps from 2000 on.
func malformedBatches() []batch.Batch {
	const crcAt, attributesAt = 17, 21
	undecodable := keyedBatch(2000, "kept", 0, 1)
	clear(undecodable.RecordBytes()[20:])
	sum := crc32.Checksum(undecodable[attributesAt:], crc32.MakeTable(crc32.Castagnoli))
	binary.BigEndian.PutUint32(undecodable[crcAt:], sum)
	return []batch.Batch{undecodable, keyedBatch(2001, "kept", 1, 0), keyedBatch(2002, "kept", 0, 900)}
}

// produceBatch sends a batch to partition 0 of a topic, with acks=all.
func (r *rig) produceBatch(topic string, b batch.Batch) kafka.ErrorCode {
	r.t.Helper()
	response := r.call(r.cluster.Leader(topic, 0), &kmsg.ProduceRequest{Version: 9, Acks: -1,
		TimeoutMillis: 5000, Topics: []kmsg.ProduceRequestTopic{{Topic: topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b}}}}})
	return kafka.ErrorCode(response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
}

// expectProduced sends batches to the topic "t", and requires an error code for each.
func (r *rig) expectProduced(want kafka.ErrorCode, batches ...batch.Batch) {
	r.t.Helper()
	for i, b := range batches {
		if got := r.produceBatch("t", b); got != want {
			r.t.Fatalf("batch %d: got %v, want %v", i, got, want)
		}
	}
}

// expectListed looks up a timestamp in the topic "t".
func (r *rig) expectListed(timestamp kafka.Timestamp, want int64) {
	r.t.Helper()
	response := r.call(r.cluster.Leader("t", 0), &kmsg.ListOffsetsRequest{Version: 8, ReplicaID: -1,
		Topics: []kmsg.ListOffsetsRequestTopic{{Topic: "t",
			Partitions: []kmsg.ListOffsetsRequestTopicPartition{{CurrentLeaderEpoch: -1,
				Timestamp: int64(timestamp)}}}}})
	got := response.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
	if got.ErrorCode != 0 || got.Offset != want {
		r.t.Fatalf("timestamp %d: got %+v, want offset %d", timestamp, got, want)
	}
}

// newMalformedTopic returns a cluster whose topic "t" has the keys "kept" and "replaced" at the
// offsets 0 and 1, and malformedBatches at 2, 4 and 6.
func newMalformedTopic(t *testing.T, settings string) *rig {
	r := newRig(t, sim.Config{Seed: 1})
	r.addNodes(server.Config{Cluster: nodeIDs(1, 2, 3), Settings: config.Sources{File: settings}},
		1, 2, 3)
	bucket := simobjects.New()
	for _, n := range r.nodes {
		n.Bucket = bucket
	}
	r.await("the cluster", r.cluster.Ready)
	r.steps(func() { r.create(r.nodes[0], "t", 1, 2, 3) })
	r.expectProduced(kafka.ErrInvalidRecord, malformedBatches()[0])
	r.steps(func() { r.setConfigs(r.nodes[0], "t", headerValidation, "retention.ms=-1") })
	r.expectProduced(kafka.None, keyedBatch(1000, "kept", 0), keyedBatch(1000, "replaced", 0))
	r.expectProduced(kafka.None, malformedBatches()...)
	return r
}

func (r *rig) expectMalformedListed() {
	r.t.Helper()
	r.expectListed(1000, 0)
	r.expectListed(1001, 2)
	r.expectListed(2002, 6)
	r.expectListed(kafka.MaxTimestamp, 6)
	r.expectListed(2003, -1)
}

// storedOffsets returns the base offsets of a node's batches of the topic "t" that have records.
func storedOffsets(n *server.Node) (offsets []kafka.Offset) {
	for _, name := range n.Disk().Names("t-0") {
		if !strings.HasSuffix(name, ".log") {
			continue
		}
		contents, _ := n.Disk().Contents("t-0/" + name)
		for b, rest, err := batch.Next(contents); err == nil; b, rest, err = batch.Next(rest) {
			if b.RecordCount() > 0 {
				offsets = append(offsets, b.BaseOffset())
			}
		}
	}
	return offsets
}

// restartAll restarts the nodes one by one.
func (r *rig) restartAll(stop func(*server.Node)) {
	for _, n := range r.nodes {
		before := n.Incarnations()
		stop(n)
		r.await("a restart", func() bool { return n.Incarnations() > before && r.cluster.Ready() })
		r.world.RunFor(5 * time.Second)
	}
}

func TestCompactionGetsPastMalformedBatches(t *testing.T) {
	suite.LongOnly(t)
	r := newMalformedTopic(t, "log.cleaner.backoff.ms=1000\n")
	r.expectMalformedListed()
	r.restartAll(func(n *server.Node) { n.Kill() })
	r.expectProduced(kafka.None, keyedBatch(1000, "replaced", 0))
	r.setConfigs(r.nodes[0], "t", "cleanup.policy=compact", "max.compaction.lag.ms=1000")
	r.world.RunFor(30 * time.Second)
	r.expectProduced(kafka.ErrInvalidRecord, malformedBatches()[0])
	r.expectProduced(kafka.None, keyedBatch(1000, "replaced", 0))
	r.world.RunFor(30 * time.Second)

	for _, n := range r.nodes {
		want := []kafka.Offset{0, 2, 4, 6, 9}
		if got := storedOffsets(n); !slices.Equal(got, want) {
			t.Errorf("node %d has batches at %v, want %v", n.ID, got, want)
		}
	}
	r.expectMalformedListed()
	// Each node has one pass for each of the two dirty segments.
	if n := r.countLogged("continue at offset 4"); n != 2*len(r.nodes) {
		t.Errorf("the remedy is logged %d times", n)
	}
	if r.countLogged("repair") > 0 {
		t.Error("a malformed batch is taken for corruption")
	}
}

func TestACorruptMalformedBatchIsRepaired(t *testing.T) {
	suite.LongOnly(t)
	const segment = "t-0/00000000000000000000.log"
	r := newMalformedTopic(t, "log.scrub.interval.ms=60000\n")
	r.restartAll(func(n *server.Node) { n.Stop() })
	disk := r.cluster.Leader("t", 0).Disk()
	intact, _ := disk.Contents(segment)
	intact = bytes.Clone(intact)
	at := bytes.Index(intact, malformedBatches()[0].RecordBytes())
	if at < 0 || !disk.Corrupt(segment, int64(at), 1) {
		t.Fatal("the batch is not on disk")
	}
	r.world.RunFor(3 * time.Minute)
	if stored, _ := disk.Contents(segment); !bytes.Equal(stored, intact) {
		t.Error("the batch is not repaired")
	}
	r.expectMalformedListed()
}

func TestMalformedBatchesAreFoundInRemoteStorage(t *testing.T) {
	suite.LongOnly(t)
	r := newMalformedTopic(t,
		"remote.storage.url=s3://bucket\nremote.log.manager.task.interval.ms=2000\n")
	r.setConfigs(r.nodes[0], "t", "remote.storage.enable=true", "local.retention.ms=1")
	r.world.RunFor(time.Minute)
	r.expectListed(kafka.EarliestLocalTimestamp, 8)
	r.expectMalformedListed()
}
