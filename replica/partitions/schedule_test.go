package partitions

import (
	"slices"
	"testing"

	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica/shardtest"
)

// silentObserver ignores role changes.
type silentObserver struct{ Observer }

func (silentObserver) BecameLeader(*Hosted)      {}
func (silentObserver) LostLeadership(*Hosted)    {}
func (silentObserver) AssignmentChanged(*Hosted) {}

func (silentObserver) MayLead(*Hosted, *image.Partition) bool { return true }

// ledPartitions returns a table that leads 20 partitions with one record each. Every World.Limit is
// set to its lowest value.
func ledPartitions(t *testing.T) (*shardtest.Shard, *Table) {
	node := shardtest.New(t)
	tbl := New(node.Context, node.OpenStore(), silentObserver{})
	tbl.World.Lower = func(_ string, lowest, _ int) int { return lowest }
	self, id := []kafka.BrokerID{tbl.Node.NodeID}, kafka.TopicID{1}
	records := []record.Record{&record.TopicRecord{Name: "orders", TopicID: id}}
	for p := range kafka.Partition(20) {
		records = append(records, &record.PartitionRecord{TopicID: id, PartitionID: p,
			Replicas: self, ISR: self, Leader: self[0]})
	}
	node.Apply(records...)
	node.Run(func(t *task.Task) error {
		tbl.Reopen(t, tbl.Image.TopicByID(id))
		return nil
	})
	appendTo(node, tbl.All()...)
	return node, tbl
}

func appendTo(node *shardtest.Shard, list ...*Hosted) {
	for _, h := range list {
		node.Run(func(t *task.Task) error {
			b := batch.NewBuilder()
			b.Append(node.World.Clock.Wall(), nil, []byte("value"))
			if _, _, err := h.Append(b.Build()); err != nil {
				return err
			}
			return h.AwaitAcknowledged(t, h.Log.LogEndOffset(), kafka.Never)
		})
	}
}

func TestSweepsVisitOnlyChangedPartitions(t *testing.T) {
	node, tbl := ledPartitions(t)
	expectVisits := func(want ...*Hosted) {
		node.Run(func(tt *task.Task) error {
			for k := range sweepCount {
				if got := slices.Collect(tbl.due(tt, k)); !slices.Equal(got, want) {
					t.Errorf("sweep %d visits %d partitions, want %d", k, len(got), len(want))
				}
			}
			tbl.retainDue(tt)
			tbl.changedWatermarks(tt)
			tbl.dirtiest(tt)
			return nil
		})
	}
	expectVisits(tbl.All()...)
	expectVisits()
	appendTo(node, tbl.All()[7])
	expectVisits(tbl.All()[7])
	tbl.All()[3].configure(tbl.Node, controller.ViewOf(tbl.Context).TopicConfig("orders"))
	expectVisits(tbl.All()[3])
	expectVisits()
}

func TestOnlyChangedPartitionsAreAssignedRoles(t *testing.T) {
	node, tbl := ledPartitions(t)
	h, before := tbl.All()[7], tbl.Version()
	changes := node.Apply(&record.PartitionChangeRecord{TopicID: h.Partition.Topic, PartitionID: 7,
		Leader: kafka.NoBroker, RecoveryState: record.RecoveryUnchanged})
	node.Run(func(t *task.Task) error {
		tbl.SetRoles(t, changes.Topics[0])
		return nil
	})
	if assigned := tbl.Version() - before; assigned != 1 || h.Leads() {
		t.Errorf("%d assignments; the role is %v", assigned, h.Role())
	}
}

func TestFewChangedWatermarksGoToTheRecentFile(t *testing.T) {
	node, tbl := ledPartitions(t)
	tbl.World.Lower, tbl.Node.Cluster = nil, &config.Cluster{}
	tbl.Node.Cluster.Roles.Broker = true
	for _, step := range []struct {
		from, to, wantRecent int
		stopping             bool
	}{{0, 0, 0, false}, {0, 2, 2, false}, {1, 3, 3, false}, {0, 9, 0, false}, {4, 5, 1, false},
		{0, 0, 0, true}} {
		appendTo(node, tbl.All()[step.from:step.to]...)
		tbl.Stopping = step.stopping
		node.Run(tbl.writeWatermarks)
		node.Run(func(tt *task.Task) error {
			if recent, err := readWatermarks(tt, tbl.World.Disk, recentFileName); len(recent) !=
				step.wantRecent {
				t.Errorf("%+v: %d recent entries, error %v", step, len(recent), err)
			}
			loaded := tbl.LoadWatermarks(tt)
			for _, h := range tbl.All() {
				if got := loaded[h.Partition].Offset; got != h.HighWatermark() {
					t.Errorf("%+v: loaded %d, want %d", step, got, h.HighWatermark())
				}
			}
			return nil
		})
	}
}

func TestOneScanCompactsSeveralLogs(t *testing.T) {
	node, tbl := ledPartitions(t)
	settings := controller.ViewOf(tbl.Context).TopicConfig("orders")
	settings.CleanupCompact = true
	for _, h := range tbl.All() {
		h.configure(tbl.Node, settings)
		node.Run(func(*task.Task) error { return h.Log.Roll() })
		node.Run(h.Log.Checkpoint)
	}
	home := &log.Home{Clock: tbl.World.Clock}
	tbl.cleaner = log.NewCleaner(home, tbl.World.Random, tbl.cleanerConfig())
	node.Run(func(tt *task.Task) error {
		tbl.cleanDirtiest(tt)
		if left := len(tbl.dirtiest(tt)); left != 17 {
			t.Errorf("%d of 20 logs are still dirty, want 17", left)
		}
		return nil
	})
}
