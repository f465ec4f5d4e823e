package simulation

import (
	"maps"

	"odradek/client/gateway"
	"odradek/connect/internal/task"
	"odradek/sim/testbed"
)

// RunSinkTruncation runs a seed in which the logs of a sink lose their ends and grow again. The
// sink must halt, and have every record once the operator has set its offsets.
func RunSinkTruncation(seed uint64, log bool) testbed.Report {
	r := newSinkRestores(seed)
	r.awareness = []awareness{translating, stateless}[seed%2]
	sameEnd := seed/2%2 == 0
	return r.runWith(testbed.Config{Seed: seed, Log: log}, func() { r.truncateLogs(sameEnd) })
}

// truncateLogs runs the scenario. With sameEnd, the last record that the sink has read is written
// again exactly, at the same offset.
func (r *sinkRestores) truncateLogs(sameEnd bool) {
	r.awaitOperator("the sink was not created", func(o *operator) error {
		o.configure(sinkName)
		return nil
	})
	r.produce()
	r.catchUp()
	restore := r.bed.BackUpDisks()
	var last gateway.Record
	if sameEnd {
		r.bed.Do("choose the last record", func(g gateway.Gateway) error {
			last = r.newRecord(g.Now().UnixMilli())
			return nil
		})
		r.produceEndingWith(last)
	} else {
		r.produce()
	}
	r.catchUp()

	r.bed.StopAll()
	r.restores++ // so that no paused task completes an old write
	if r.awareness == stateless {
		r.keepOffsetsDuring(restore)
	} else {
		restore()
	}
	r.truncated = true
	if sameEnd {
		r.produceEndingWith(last)
		// The operator will have the sink write that record again.
		maps.DeleteFunc(r.target.copies,
			func(p position, _ int) bool { return p.item == parseItem(last.Key) })
	}
	for range r.below(4) {
		r.produce()
	}
	r.bed.StartAll(0)
	r.awaitOperator("the sink has not halted",
		func(o *operator) error { return expectTask(o.store, sinkName, isHalted) })
	r.produce()
	r.catchUp()
	r.checkCopies(nil)
}

// produceEndingWith writes a new record and then last to every partition.
func (r *sinkRestores) produceEndingWith(last gateway.Record) {
	r.bed.Do("produce", func(g gateway.Gateway) error {
		return r.sendEach(g, func() []gateway.Record {
			return []gateway.Record{r.newRecord(last.Timestamp), last}
		})
	})
}

// keepOffsetsDuring spares the group from a restore, as an unclean election would.
func (r *sinkRestores) keepOffsetsDuring(restore func()) {
	group := gateway.Generation{Group: task.Group(sinkName), ID: -1}
	var offsets []gateway.Offset
	r.bed.Do("save the offsets", func(g gateway.Gateway) (err error) {
		offsets, err = g.FetchOffsets(group.Group, dataPartitions())
		return err
	})
	restore()
	r.bed.Do("put the offsets back", func(g gateway.Gateway) error {
		producer, err := g.NewProducer(gateway.ProducerConfig{Timeout: testbed.SessionTimeout})
		if err != nil {
			return err
		}
		defer producer.Close()
		return producer.Commit(group, offsets).Err
	})
}
