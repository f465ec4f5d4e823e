package mirror_test

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

const (
	partitions = 2
	repeatsMax = 5
)

// orderWriter writes transactions of numbered records to "orders", and aborts every third.
type orderWriter struct {
	*site
	producer              *kgo.Client
	transactions, records int
}

// write runs the given number of transactions. If overwrite is set, a quarter of the records share
// one key, so that compaction removes them.
func (w *orderWriter) write(transactions int, overwrite bool) {
	for range transactions {
		var records []*kgo.Record
		for i := range 40 {
			w.records++
			number := fmt.Append(nil, w.records)
			r := &kgo.Record{Topic: "orders", Partition: int32(i % partitions), Key: number, Value: number,
				Timestamp: time.Now().Add(-time.Hour),
				Headers:   []kgo.RecordHeader{{Key: "h", Value: number}, {Key: "h"}, {Value: []byte{}}}}
			if overwrite && i%8 < partitions {
				r.Key = []byte("overwritten")
			}
			records = append(records, r)
		}
		records[10].Value, records[11].Value = nil, []byte{}
		w.transactions++
		w.must(w.producer.BeginTransaction())
		w.must(w.producer.ProduceSync(w.ctx, records...).FirstErr())
		w.must(w.producer.EndTransaction(w.ctx, w.transactions%3 != 0))
	}
}

// startOrders returns a writer for a source cluster whose "orders" topic has compaction gaps.
// $ODRADEK_TEST_MIRROR_SOURCE selects an external broker as the source, such as Apache Kafka. That
// broker must be empty, and have a short log.cleaner.backoff.ms.
func startOrders(t *testing.T) *orderWriter {
	w := &orderWriter{}
	if broker := os.Getenv("ODRADEK_TEST_MIRROR_SOURCE"); broker != "" {
		w.site = siteAt(t, "east", broker)
	} else {
		w.site = startSite(t, "east")
	}
	w.must(w.admin.CreateTopic(w.ctx, partitions, 1, map[string]*string{"segment.ms": new("50"),
		"cleanup.policy": new("compact"), "min.cleanable.dirty.ratio": new("0")}, "orders"))
	w.producer = w.newClient(kgo.TransactionalID("orders"))
	w.write(12, true)
	w.await("compaction", func() bool {
		w.write(1, false)
		left := slices.DeleteFunc(append(w.read("orders", 0), w.read("orders", 1)...),
			func(r *kgo.Record) bool { return string(r.Key) != "overwritten" })
		return len(left) == partitions
	})
	w.must(w.admin.AlterTopicConfigs(w.ctx,
		[]kadm.AlterConfig{{Op: kadm.DeleteConfig, Name: "segment.ms"}}, "orders"))
	return w
}

func sameRecord(a, b *kgo.Record) bool {
	text := func(r *kgo.Record) string {
		return fmt.Sprintf("%#v %#v %#v %d", r.Key, r.Value, r.Headers, r.Timestamp.UnixMilli())
	}
	return text(a) == text(b)
}

// awaitCopy waits until the mirror equals the source, and returns partition 0 of both.
func awaitCopy(east, west *site) (source, target []*kgo.Record) {
	east.await("the last transaction markers", func() bool {
		stable, _ := east.admin.ListCommittedOffsets(east.ctx, "orders")
		ends, _ := east.admin.ListEndOffsets(east.ctx, "orders")
		return stable["orders"][0].Offset == ends["orders"][0].Offset &&
			stable["orders"][1].Offset == ends["orders"][1].Offset
	})
	for partition := int32(partitions - 1); partition >= 0; partition-- {
		source = east.read("orders", partition)
		target = west.awaitRecords("east.orders", partition, len(source))
		if !slices.EqualFunc(source, target, sameRecord) {
			west.Fatalf("partition %d: the %d copies differ from the %d records",
				partition, len(target), len(source))
		}
	}
	return source, target
}

func countBefore(records []*kgo.Record, offset int64) int {
	count, _ := slices.BinarySearchFunc(records, offset,
		func(r *kgo.Record, offset int64) int { return int(r.Offset - offset) })
	return count
}

func TestFailoverSkipsNoRecord(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	orders, west := startOrders(t), startSite(t, "west")
	east := orders.site
	settings := west.topicsFrom(east, "tasks.max=2", "config.properties.exclude=.*",
		fmt.Sprint("offset.lag.max=", repeatsMax))
	first := west.run(settings)
	beforeKills, _ := awaitCopy(east, west)
	first.stop()
	for range 2 {
		ends, _ := west.admin.ListEndOffsets(west.ctx, "east.orders")
		kill := west.spawn(settings)
		west.await("the worker to write", func() bool {
			orders.write(1, false)
			now, _ := west.admin.ListEndOffsets(west.ctx, "east.orders")
			return now["east.orders"][0].Offset > ends["east.orders"][0].Offset+100
		})
		kill()
	}
	orders.write(2, false)
	last := west.run(settings)
	source, target := awaitCopy(east, west)
	last.stop()
	orders.write(3, false) // not copied yet, so the mirror lags behind the source

	end := source[len(source)-1].Offset + 1
	offsets := []int64{end, end + 30}
	for offset := int64(0); offset < end; offset += 7 + offset/8 {
		offsets = append(offsets, offset)
	}
	for _, offset := range offsets {
		east.commit(fmt.Sprint("at", offset), "orders", 0, offset)
	}
	west.run(west.groupsFrom(east, "tasks.max=2"))
	for _, offset := range offsets {
		read, translated := countBefore(source, offset),
			west.awaitCommit(fmt.Sprint("at", offset), "east.orders", 0)
		repeats := read - countBefore(target, translated)
		tooMany := read < len(beforeKills) && repeats > repeatsMax || offset >= end && repeats > 0
		if repeats < 0 || tooMany {
			t.Errorf("offset %d became %d, which repeats %d records", offset, translated, repeats)
		}
	}

	west.run(settings)
	all, _ := awaitCopy(east, west)
	for _, offset := range offsets[:2] {
		consumer := west.newClient(kgo.ConsumerGroup(fmt.Sprint("at", offset)),
			kgo.ConsumeTopics("east.orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
		for unread := all[countBefore(all, offset):]; len(unread) > 0; {
			fetches := consumer.PollRecords(west.ctx, 1)
			west.must(fetches.Err()) // times out if the translated offset skipped a record
			if slices.EqualFunc(fetches.Records(), unread[:1], sameRecord) {
				unread = unread[1:]
			}
		}
	}
}

func TestOnlyInactiveGroupsMoveAndOnlyForward(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	east, west := startSite(t, "east", nodetest.Topic("t", 1)), startSite(t, "west")
	east.produce("t", 0, "a b c d")
	topics := west.run(west.topicsFrom(east, "offset.lag.max=0"))
	copies := west.expect("east.t", 0, "a b c d")
	topics.stop()
	member := west.newClient(kgo.ConsumerGroup("active"), kgo.ConsumeTopics("east.t"),
		kgo.DisableAutoCommit())
	west.must(member.PollFetches(west.ctx).Err())
	west.commit("ahead", "east.t", 0, copies[3].Offset)
	west.deleteRecords("east.t", 1)
	east.commit("expired", "t", 0, 0)
	for _, group := range []string{"active", "ahead", "connect-sink", "idle"} {
		east.commit(group, "t", 0, 2)
	}
	west.run(west.groupsFrom(east))
	r := west.awaitRecords("east.checkpoints.internal", 0, 4)[0] // each follows its group's commit
	for group, want := range map[string]int64{"active": -1, "ahead": copies[3].Offset,
		"connect-sink": -1, "expired": 1, "idle": copies[2].Offset} {
		if got := west.committed(group, "east.t", 0); got != want {
			t.Errorf("group %s is at %d, want %d", group, got, want)
		}
	}
	member.LeaveGroup()
	west.awaitCommit("active", "east.t", 0)

	want := fmt.Sprintf("0006%x0006%x00000000 0000%016x%016x0000",
		"active", "east.t", 2, copies[2].Offset)
	if got := fmt.Sprintf("%x %x", r.Key, r.Value); got != want {
		t.Errorf("checkpoint %s, want %s", got, want)
	}
}
