package server_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/server"
	"odradek/sim/simobjects"
)

// archiveShape describes an archive. Its sizes, and those of records, chunks, segments and fetches,
// are divided by scale.
type archiveShape struct {
	scale, shards, partitions  int
	partitionBytes, cacheBytes int
	// unindexed writes segments without an index.
	unindexed bool
}

// archive is a node whose topic "t" is offloaded. Its batches have 16 records of 1 KiB.
type archive struct {
	*rig
	archiveShape
	node   *server.Node
	bucket *simobjects.Bucket
	// These apply from the next restart on.
	chunkBytes, blocksMax int
	latency               time.Duration
	withoutRanges         bool
	sizeless              bool
}

func newArchive(t *testing.T, shape archiveShape) *archive {
	a := &archive{rig: newRig(t, sim.Config{Seed: 1}),
		archiveShape: shape, bucket: simobjects.New()}
	if shape.unindexed {
		a.chunkBytes = math.MaxInt32
	}
	settings := fmt.Sprintf("remote.storage.url=s3://bucket\nremote.storage.cache.bytes=%d\n"+
		"remote.log.manager.task.interval.ms=2000\n", cmp.Or(shape.cacheBytes, 1<<30)/shape.scale)
	a.node = a.addNode(server.Config{ID: 1, Shards: shape.shards,
		Settings: config.Sources{File: settings}, Boots: a.boot})
	a.node.Bucket = a.bucket
	a.world.RunFor(5 * time.Second)
	a.call(a.node, &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 30_000,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "t", NumPartitions: int32(shape.partitions),
			ReplicationFactor: 1}}})
	a.world.RunFor(time.Second)
	a.run(a.fill)
	a.setConfigs(a.node, "t", "remote.storage.enable=true", "retention.ms=-1", "local.retention.ms=1")
	a.world.RunFor(30 * time.Second)
	a.expectOffsets(kafka.EarliestLocalTimestamp, a.records())
	a.chunkBytes = 0
	return a
}

func (a *archive) boot(w *env.World) {
	w.Lower = func(name string, _, usual int) int {
		switch name {
		case "bytes of a remote chunk":
			return cmp.Or(a.chunkBytes, remote.DefaultChunkBytes/a.scale)
		case "bytes of a remote segment", "bytes of a remote step":
			return usual / a.scale
		case "blocks in the remote cache":
			return cmp.Or(a.blocksMax, usual)
		}
		return usual
	}
	store := w.Objects.(*simobjects.Client)
	decide := store.Decide
	store.Decide = func(q simobjects.Request) simobjects.Fate {
		fate := decide(q)
		fate.Response += a.latency
		return fate
	}
	if a.sizeless {
		w.Disk = sizelessDisk{w.Disk}
	}
	if a.withoutRanges {
		w.Objects = struct{ env.ObjectStore }{store}
	}
}

// restart empties the cache, and resets the bucket's counters.
func (a *archive) restart() {
	a.kill(a.node, time.Second)
	a.node.Start()
	a.world.RunFor(20 * time.Second)
	a.resetCounters()
}

func (a *archive) resetCounters() {
	a.bucket.Bytes[simobjects.Get] = 0
	a.bucket.Requests[simobjects.Get] = 0
}

// expectDownloads checks the bytes that the store has sent since the counters were reset.
func (a *archive) expectDownloads(what string, bytesMax int) {
	a.t.Helper()
	sent := a.bucket.Bytes[simobjects.Get]
	a.t.Logf("%s: %d bytes in %d requests, limit %d", what, sent, a.bucket.Requests[simobjects.Get],
		bytesMax)
	if sent > int64(bytesMax) {
		a.t.Errorf("%s downloads too much", what)
	}
}

// run runs clients until all have returned.
func (a *archive) run(clients ...func(*task.Task, *client.Conn)) {
	a.t.Helper()
	running := len(clients)
	for _, use := range clients {
		a.spawn(func(t *task.Task, w *env.World, _ *client.Client) {
			if conn, err := a.dial(t, w, a.node.Address()); err == nil {
				use(t, conn)
				conn.Close()
				running--
			}
		})
	}
	if !a.within(3*time.Hour, func() bool { return running == 0 }) {
		a.t.Fatalf("%d clients have not finished", running)
	}
}

func (a *archive) records() int64 { return int64(a.partitionBytes >> 10) }

// batchAt returns the batch with an offset. A record's timestamp is its offset.
func (a *archive) batchAt(partition int32, offset int64) batch.Batch {
	const count = 16
	base := offset - offset%count
	builder := batch.NewBuilder()
	value := make([]byte, 1024/a.scale)
	binary.BigEndian.PutUint32(value, uint32(partition))
	for i := range int64(count) {
		builder.Append(kafka.Timestamp(base+i), nil, value)
	}
	return builder.Build()
}

func (a *archive) fill(t *task.Task, conn *client.Conn) {
	for offset := int64(0); offset < a.records(); offset += 16 {
		topic := kmsg.ProduceRequestTopic{Topic: "t"}
		for p := range int32(a.partitions) {
			topic.Partitions = append(topic.Partitions,
				kmsg.ProduceRequestTopicPartition{Partition: p, Records: a.batchAt(p, offset)})
		}
		conn.Call(t, &kmsg.ProduceRequest{Version: 9, Acks: 1, TimeoutMillis: 30_000,
			Topics: []kmsg.ProduceRequestTopic{topic}})
	}
}

// expectOffsets looks up a timestamp in all partitions.
func (a *archive) expectOffsets(timestamp kafka.Timestamp, want int64) {
	a.t.Helper()
	topic := kmsg.ListOffsetsRequestTopic{Topic: "t"}
	for p := range int32(a.partitions) {
		topic.Partitions = append(topic.Partitions, kmsg.ListOffsetsRequestTopicPartition{
			Partition: p, CurrentLeaderEpoch: -1, Timestamp: int64(timestamp)})
	}
	r := a.call(a.node, &kmsg.ListOffsetsRequest{Version: 8, ReplicaID: -1,
		Topics: []kmsg.ListOffsetsRequestTopic{topic}})
	for _, p := range r.(*kmsg.ListOffsetsResponse).Topics[0].Partitions {
		if p.Offset != want {
			a.t.Fatalf("timestamp %d: got %+v, want offset %d", timestamp, p, want)
		}
	}
}

// archiveReplay is a group of consumers that share the partitions and check what they receive.
type archiveReplay struct {
	consumers int
	from      int64
	// A consumer pauses after each response with records but its first hurried ones. It stops after
	// responses of them, or if that is 0, at the end.
	pause              time.Duration
	hurried, responses int
	// responseBytes is fetch.max.bytes, or 0 for the default.
	responseBytes int
}

// archiveResult sums what the consumers have received.
type archiveResult struct {
	bytes             int
	took, longestWait time.Duration
}

func (a *archive) replay(r archiveReplay) archiveResult {
	a.t.Helper()
	var result archiveResult
	var clients []func(*task.Task, *client.Conn)
	count := max(r.consumers, 1)
	for i := range count {
		var assigned []kmsg.FetchRequestTopicPartition
		for p := i; p < a.partitions; p += count {
			assigned = append(assigned, kmsg.FetchRequestTopicPartition{Partition: int32(p),
				FetchOffset: r.from, PartitionMaxBytes: int32((1 << 20) / a.scale)})
		}
		clients = append(clients, func(t *task.Task, conn *client.Conn) {
			t.Sleep(r.pause * time.Duration(i) / time.Duration(count))
			a.consume(t, conn, r, assigned, &result)
		})
	}
	began := a.world.Now()
	a.run(clients...)
	result.took = a.world.Now().Since(began)
	a.world.RunFor(5 * time.Second) // for downloads in flight
	return result
}

// consume fetches as the Java consumer does, which moves the partitions with records to the end.
func (a *archive) consume(t *task.Task, conn *client.Conn, r archiveReplay,
	assigned []kmsg.FetchRequestTopicPartition, result *archiveResult) {
	waitingSince := t.Now()
	for responses := 0; len(assigned) > 0 && responses < cmp.Or(r.responses, math.MaxInt); {
		_, response := conn.Call(t, &kmsg.FetchRequest{Version: 4, ReplicaID: -1, MaxWaitMillis: 500,
			MinBytes: 1, MaxBytes: int32(cmp.Or(r.responseBytes, 50<<20) / a.scale),
			Topics: []kmsg.FetchRequestTopic{{Topic: "t", Partitions: assigned}}})
		before := result.bytes
		var empty, served []kmsg.FetchRequestTopicPartition
		for i, p := range response.(*kmsg.FetchResponse).Topics[0].Partitions {
			next := assigned[i]
			next.FetchOffset = a.check(next, p)
			result.bytes += len(p.RecordBatches)
			if next.FetchOffset == assigned[i].FetchOffset {
				empty = append(empty, next)
			} else if next.FetchOffset < a.records() {
				served = append(served, next)
			}
		}
		assigned = slices.Concat(empty, served)
		if result.bytes == before {
			continue
		}
		result.longestWait = max(result.longestWait, t.Now().Since(waitingSince))
		responses++
		if responses > r.hurried {
			t.Sleep(r.pause)
		}
		waitingSince = t.Now()
	}
}

// check returns the offset after a partition's response, or the end if the response is wrong.
func (a *archive) check(q kmsg.FetchRequestTopicPartition,
	p kmsg.FetchResponseTopicPartition) int64 {
	const assignedBytes = 16 // the broker sets the base offset and the leader epoch
	offset := q.FetchOffset
	s := remote.Segment{Batches: p.RecordBatches}
	err := s.Each(func(b batch.Batch) error {
		want := a.batchAt(q.Partition, offset)
		if !bytes.Equal(b[assignedBytes:], want[assignedBytes:]) {
			return batch.ErrCorrupt
		}
		offset = int64(b.NextOffset())
		return nil
	})
	if err != nil || p.ErrorCode != 0 {
		a.t.Errorf("partition %d at offset %d: code %d, %v", q.Partition, offset, p.ErrorCode, err)
		return a.records()
	}
	return offset
}
