package partitions

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica/shardtest"
)

func newTable(node *shardtest.Shard) *Table { return New(node.Context, node.OpenStore(), nil) }

// A corrupt partition is reported by name, a disk failure halts the node, and a full disk is
// retried.
func TestOpenErrors(t *testing.T) {
	for _, c := range []struct {
		err          error
		halts, again bool
		until        string
	}{
		{err: fmt.Errorf("%w: its directory is missing", log.ErrCorrupt), until: "the next restart"},
		{err: fmt.Errorf("open: %w", env.ErrIO), halts: true, until: "the next restart"},
		{err: fmt.Errorf("open: %w", env.ErrNoSpace), again: true, until: "disk space is available"},
	} {
		node := shardtest.New(t)
		tbl := newTable(node)
		id := kafka.TopicPartition{Partition: 3}
		tbl.World.Disk.(*disktest.Disk).Before = func(disktest.Op) error { return c.err }
		node.Run(func(on *task.Task) error {
			_, _, err := tbl.store.OpenLog(on, "orders", id, record.UUID{}, log.DefaultConfig())
			tbl.markOffline(&image.Topic{Name: "orders"}, id, err)
			return nil
		})
		if halted := node.Halted != nil; halted != c.halts {
			t.Errorf("%v: halted %v, want %v", c.err, halted, c.halts)
		}
		if again := len(tbl.unopened) == 1; again != c.again {
			t.Errorf("%v: retry %v, want %v", c.err, again, c.again)
		}
		if len(tbl.offline) != 1 || !strings.HasPrefix(tbl.offline[0].Error(), "orders-3: ") {
			t.Errorf("%v: reported as %v", c.err, tbl.offline)
		}

		if tbl.reportOffline("orders", tbl.offline); node.Notice != nil {
			t.Errorf("%v: notice before the startup report: %s", c.err, node.Notice)
		}
		tbl.offlineReported = true
		tbl.reportOffline("orders", tbl.offline)
		want := "1 partitions of topic orders are offline until " + c.until +
			"; first error: orders-3: "
		if notice := fmt.Sprint(node.Notice); !strings.HasPrefix(notice, want) {
			t.Errorf("%v: notice %s", c.err, notice)
		}
	}
}

// A partition that is not open is offline, unless its topic is being created or deleted. Then the
// client must refresh its metadata.
func TestAbsentCode(t *testing.T) {
	node, topic := shardtest.New(t), kafka.TopicID{1}
	self := []kafka.BrokerID{node.Node.NodeID}
	node.Apply(&record.TopicRecord{Name: "orders", TopicID: topic},
		&record.PartitionRecord{TopicID: topic, Replicas: self, ISR: self, Leader: self[0]})
	tbl := newTable(node)
	existing := kafka.TopicPartition{Topic: topic}
	if got := tbl.AbsentCode(existing); got != kafka.ErrKafkaStorageError {
		t.Errorf("existing topic: %v", got)
	}
	tbl.ImageIsAhead = true
	if got := tbl.AbsentCode(existing); got != kafka.ErrNotLeaderOrFollower {
		t.Errorf("topic being created: %v", got)
	}
	tbl.ImageIsAhead = false
	tbl.deleting = map[kafka.TopicID]bool{topic: true}
	if got := tbl.AbsentCode(existing); got != kafka.ErrNotLeaderOrFollower {
		t.Errorf("topic being deleted: %v", got)
	}
	gone := kafka.TopicPartition{Topic: kafka.TopicID{9}}
	if got := tbl.AbsentCode(gone); got != kafka.ErrNotLeaderOrFollower {
		t.Errorf("deleted topic: %v", got)
	}
}
