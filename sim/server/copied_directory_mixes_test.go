package server_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim/cluster"
	"odradek/sim/server"
)

// dirCopy is a copy of a standalone node's directory, and what the node had acknowledged by then.
type dirCopy struct {
	files        map[string][]byte
	topic        kafka.TopicID
	acknowledged map[kafka.Offset][]byte
	committed    int64
}

// copyRig copies the directory of a node that has records and a committed offset.
type copyRig struct {
	*diskRig
	committed int64
}

// The states in which a node is copied.
const (
	whileRunning = "running"
	afterKill    = "killed"
	afterStop    = "stopped"
)

func newCopyRig(t *testing.T) *copyRig {
	r := &copyRig{diskRig: newDiskRig(t, rigOptions{})}
	r.create()
	r.call(r.node, &kmsg.FindCoordinatorRequest{CoordinatorKey: "group"})
	r.work(2)
	return r
}

// work produces records and commits an offset.
func (r *copyRig) work(records int) {
	r.expectOnline()
	for range records {
		r.produce()
	}
	r.committed = int64(r.sent)
	q := &kmsg.OffsetCommitRequest{Version: 8, Generation: -1, Group: "group",
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: "orders",
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: r.committed}}}}}
	for range 50 {
		if r.call(r.node, q).(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode == 0 {
			return
		}
		r.world.RunFor(rigPause)
	}
	r.t.Fatal("the coordinator rejects every commit")
}

func (r *copyRig) fetchCommitted() int64 {
	for range 50 {
		q := &kmsg.OffsetFetchRequest{Version: 5, Group: "group"}
		if response := r.call(r.node, q).(*kmsg.OffsetFetchResponse); len(response.Topics) > 0 {
			return response.Topics[0].Partitions[0].Offset
		}
		r.world.RunFor(rigPause)
	}
	return -1
}

// take copies the directory. It first waits until the write buffers have reached the segments.
func (r *copyRig) take(state string) dirCopy {
	r.world.RunFor(3 * time.Second)
	switch state {
	case afterKill:
		r.node.Kill()
	case afterStop:
		r.stop()
	}
	return dirCopy{cluster.CopyFiles(r.node.Disk()), r.topic, maps.Clone(r.acknowledged), r.committed}
}

func (r *copyRig) expect(c dirCopy) {
	r.topic = c.topic
	r.acknowledged = maps.Clone(c.acknowledged)
	r.committed = c.committed
}

// install kills the node, and replaces its directory.
func (r *copyRig) install(c dirCopy) {
	if r.node.Up() {
		r.node.Kill()
	}
	cluster.RestoreFiles(r.node.Disk(), c.files)
	r.expect(c)
}

// over returns the result of copying c over another copy, without deleting anything.
func (c dirCopy) over(other dirCopy) dirCopy {
	files := maps.Clone(other.files)
	maps.Copy(files, c.files)
	c.files = files
	return c
}

// tryStart starts the node on a copy. If the node exits, it must not have changed a segment.
func (r *copyRig) tryStart(c dirCopy) (started bool) {
	r.install(c)
	r.node.Start()
	r.world.RunFor(time.Millisecond)
	r.await("the node serves or exits", func() bool { return r.node.Shards() != nil || !r.node.Up() })
	if r.node.Up() {
		return true
	}
	r.expectSegmentsOf(c)
	return false
}

func (r *copyRig) expectSegmentsOf(c dirCopy) {
	now := cluster.CopyFiles(r.node.Disk())
	for name, before := range c.files {
		if strings.HasSuffix(name, ".log") && !bytes.HasPrefix(now[name], before) {
			r.t.Errorf("%s has changed; last exit: %v", name, r.node.LastWord())
		}
	}
}

// expectServed checks the records and the committed offset, also after further writes and a crash.
func (r *copyRig) expectServed() {
	r.t.Helper()
	for range 2 {
		r.expectOnline()
		if got := r.fetchCommitted(); got != r.committed {
			r.t.Fatalf("the committed offset is %d, want %d", got, r.committed)
		}
		r.work(1)
		r.losePower()
		r.start()
	}
}

// copyHistory is what happens around two passes of a copy.
type copyHistory struct {
	first, last string
	// trial is how a trial start of the first copy ends, or "" if there is none.
	trial string
	// change is what happens to the source between the passes, besides writes.
	change string
}

func copyHistories() (all []copyHistory) {
	states := []string{whileRunning, afterKill, afterStop}
	for _, change := range []string{"", "restart", "recreate"} {
		for _, trial := range []string{"", afterKill, afterStop} {
			for _, first := range states {
				for _, last := range states {
					all = append(all, copyHistory{first, last, trial, change})
				}
			}
		}
	}
	return all
}

// run returns the two copies. The older one includes the effects of the trial.
func (h copyHistory) run(r *copyRig) (older, newer dirCopy) {
	older = r.take(h.first)
	if h.first != whileRunning {
		r.start()
	}
	switch h.change {
	case "restart":
		r.stop()
		r.start()
	case "recreate":
		r.create()
	}
	r.work(5)
	newer = r.take(h.last)
	if h.trial != "" {
		r.install(older)
		r.start()
		r.work(1)
		older = r.take(h.trial)
	}
	return older, newer
}

func forEachCopyHistory(t *testing.T, test func(*copyRig, dirCopy, dirCopy)) {
	for _, h := range copyHistories() {
		t.Run(fmt.Sprint(h), func(t *testing.T) {
			if h.change != "" || h.first == afterKill || h.last == whileRunning {
				suite.LongOnly(t)
			}
			t.Parallel()
			r := newCopyRig(t)
			older, newer := h.run(r)
			test(r, older, newer)
		})
	}
}

func TestNewerCopyOverOlderServesEverything(t *testing.T) {
	forEachCopyHistory(t, func(r *copyRig, older, newer dirCopy) {
		if !r.tryStart(newer.over(older)) {
			r.t.Fatal(r.node.LastWord())
		}
		r.expectServed()
	})
}

// The older copy overwrites the newer one's segments, so a node that starts may have restored the
// older copy. It must then serve all of that one, or keep the partition offline.
func TestOlderCopyOverNewerServesOneOfThem(t *testing.T) {
	forEachCopyHistory(t, func(r *copyRig, older, newer dirCopy) {
		mix := older.over(newer)
		if !r.tryStart(mix) || r.node.Replica("orders", 0).Log.Failed() != nil {
			r.expectSegmentsOf(mix)
			r.install(older) // the remedy: copy it again with --delete
			r.start()
		} else if r.fetchCommitted() == newer.committed {
			r.expect(newer)
		}
		r.expectServed()
	})
}

func TestOneStaleFileLosesNothing(t *testing.T) {
	suite.LongOnly(t)
	forEachCopyHistory(t, func(r *copyRig, older, newer dirCopy) {
		for _, name := range slices.Sorted(maps.Keys(older.files)) {
			isRecords := strings.HasSuffix(name, ".log") || strings.HasSuffix(name, "partition.metadata")
			if isRecords || bytes.Equal(older.files[name], newer.files[name]) {
				continue
			}
			r.t.Log("stale:", name)
			mix := newer
			mix.files = maps.Clone(newer.files)
			mix.files[name] = older.files[name]
			if r.tryStart(mix) {
				r.expectServed()
			}
		}
	})
}

// If only the trial has written, each copy is complete, and nothing shows which one came last.
func TestAmbiguousCopiesStopUntilCopiedAgain(t *testing.T) {
	r := newCopyRig(t)
	source := r.take(afterStop)
	r.start()
	r.work(1)
	trial := r.take(afterKill)
	if r.tryStart(source.over(trial)) || !errors.Is(r.node.LastWord(), log.ErrForeign) {
		t.Fatalf("the node starts, or fails with %v", r.node.LastWord())
	}
	r.install(source)
	r.start()
	r.expectServed()
}

// A trial start can leave a metadata snapshot of a history that the source never had.
func TestSnapshotOfATrialIsRejected(t *testing.T) {
	r := newCopyRig(t)
	first := r.take(afterStop)
	r.start()
	r.create()
	r.work(2)
	source := r.take(afterStop)

	r.install(first)
	undo := suite.Must(r.node.Reconfigure(func(c *server.Config) {
		c.Settings.Flags = []config.Entry{{Name: config.MetadataSnapshotBytes, Value: "1"}}
	}))
	r.start()
	r.create()
	mix := source.over(r.take(afterStop))
	undo()
	if r.tryStart(mix) {
		t.Fatal("the node starts")
	}
	_, rest, _ := strings.Cut(r.node.LastWord().Error(), "the snapshot ")
	name, _, _ := strings.Cut(rest, " ")
	r.node.Disk().RemoveAll(name)
	r.start()
	r.expectServed()
}

// Apache Kafka stamps a snapshot with the time at which it writes it, and keeps the log before it.
func TestSnapshotOfApacheKafkaIsAccepted(t *testing.T) {
	r := newCopyRig(t)
	whole := r.take(afterStop)
	change := &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker,
		Configs: []kmsg.AlterConfigsRequestResourceConfig{
			{Name: "log.retention.ms", Value: new("86400000")}},
	}}}
	undo := suite.Must(r.node.Reconfigure(func(c *server.Config) {
		c.Settings.Flags = []config.Entry{{Name: config.MetadataSnapshotBytes, Value: "1"}}
	}))
	r.start()
	r.call(r.node, change)
	trimmed := r.take(afterStop)
	undo()

	r.install(whole)
	r.start()
	r.call(r.node, change)
	r.install(r.take(afterStop))
	snapshots := 0
	for name := range trimmed.files {
		if strings.HasPrefix(name, "__cluster_metadata-0/") && strings.HasSuffix(name, ".checkpoint") {
			r.node.Disk().Put(name, stampLater(trimmed.files[name]))
			snapshots++
		}
	}
	if snapshots == 0 {
		t.Fatal("the node has written no snapshot")
	}
	r.start()
	r.expectServed()
}

// stampLater advances the maximum timestamp of a file's first batch.
func stampLater(file []byte) []byte {
	const lengthAt, crcAt, checkedFrom, maxTimestampAt = 8, 17, 21, 35
	file = slices.Clone(file)
	end := lengthAt + 4 + binary.BigEndian.Uint32(file[lengthAt:])
	stamp := binary.BigEndian.Uint64(file[maxTimestampAt:])
	binary.BigEndian.PutUint64(file[maxTimestampAt:], stamp+5)
	crc := crc32.Checksum(file[checkedFrom:end], crc32.MakeTable(crc32.Castagnoli))
	binary.BigEndian.PutUint32(file[crcAt:], crc)
	return file
}
