package simulation

import (
	"odradek/connect/internal/task"
	"odradek/internal/client/gateway"
	"odradek/sim/testbed"
)

// RunSinkTruncation runs a seed in which the logs of a sink lose their ends and grow again. The
// sink must halt, and have every record once the operator has set its offsets.
func RunSinkTruncation(seed uint64, log bool) testbed.Report {
	r := newSinkRestores(seed)
	r.awareness = []awareness{translating, stateless}[seed%2]
	return r.runWith(testbed.Config{Seed: seed, Log: log}, r.truncateLogs)
}

func (r *sinkRestores) truncateLogs() {
	r.awaitOperator("the sink was not created", func(o *operator) error {
		o.configure(sinkName)
		return nil
	})
	r.produce()
	r.catchUp()
	restore := r.bed.BackUpDisks()
	r.produce()
	r.catchUp()

	r.bed.StopAll()
	r.restores++ // so that no paused task completes an old write
	if r.awareness == stateless {
		r.keepOffsetsDuring(restore)
	} else {
		restore()
	}
	r.truncated = true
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
