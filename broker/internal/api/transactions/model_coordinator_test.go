package transactions

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	"odradek/core/coordinator"
	"odradek/core/coordinator/shadowlog"
	"odradek/core/coordinator/txn"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/core/task"
)

// This file drives the coordinator as its runtime does, and compares it with the model.

// request is a message for the coordinator.
type request struct {
	text    string
	body    kmsg.Request
	predict func(*model) result
	respond func(result)
}

// completion is a coordinator's work on the markers of a transaction.
type completion struct {
	txn.End
	of           transactionKey
	sent, marked [partitionCount]bool
}

func (w *world) moment() coordinator.Moment {
	return coordinator.Moment{Now: kafka.Instant(kafka.Milliseconds(int64(w.now))), Wall: w.now}
}

// load returns a coordinator with the state in some form of the log.
func (w *world) load(decided func(txn.End)) *txn.Coordinator {
	machine := txn.New(txn.Options{
		Settings: func() txn.Settings {
			return txn.Settings{TimeoutMaxMs: timeoutMaxMs, ExpirationMs: expirationMs, Version: w.level}
		},
		ProducerID: func() (kafka.ProducerID, bool) {
			w.allocated++
			return w.allocated - 1, !w.starved
		},
		Decided:       decided,
		BatchBytesMax: func() int { return 1 << 20 },
	})
	form := w.log.Form(w.random.IntN(shadowlog.Forms))
	form.Replay(machine)
	machine.Loaded(w.moment())
	return machine
}

// replaceCoordinator leaves the markers of the former coordinator in flight.
func (w *world) replaceCoordinator() {
	w.statePartition.SetLeader(1, w.statePartition.Epoch()+1)
	w.t.Logf("coordinator epoch %d", w.statePartition.Epoch())
	w.failOver()
	w.completions = nil
	w.machine = w.load(func(end txn.End) {
		index := int(end.ID[0] - 'a')
		id := &w.ids[index]
		key := transactionKey{index, id.number}
		w.commits[key] = id.commits
		w.completions = append(w.completions, &completion{End: end, of: key})
	})
}

// write applies a decision and adopts the model's next state, unless the write fails.
func (w *world) write(d coordinator.Decision, next model) bool {
	if len(d.Records) > 0 && w.fault(12) {
		w.t.Logf("the write fails")
		w.nextID = next.nextID
		return false
	}
	w.model = next
	if w.log.Len() > 6 {
		w.log = w.log.Compacted(w.log.Len(), true)
	}
	w.log.Write(d)
	for _, r := range d.Records {
		w.machine.Apply(r)
	}
	w.machine.Verify()
	w.machine.VerifyReload(w.moment(), w.log.Replay)
	w.checkStates()
	return true
}

// handle passes the coordinator a batch of the requests in flight.
func (w *world) handle() {
	if len(w.requests) == 0 {
		return
	}
	first := w.random.IntN(len(w.requests))
	var queue []coordinator.Request
	for _, q := range w.requests[first:min(first+1+w.random.IntN(2), len(w.requests))] {
		queue = append(queue, coordinator.Request{Body: q.body})
	}
	w.starved = w.fault(8)
	w.allocated = w.nextID
	d, taken := w.machine.Handle(w.moment(), queue)
	w.allocated = w.nextID
	reloaded, _ := w.load(func(txn.End) {}).Handle(w.moment(), queue)

	handled := slices.Clone(w.requests[first : first+taken])
	if !w.fault(5) { // otherwise a retry is in flight too
		w.requests = slices.Delete(w.requests, first, first+taken)
	}
	next, nextReloaded := w.model, w.model
	nextReloaded.failOver()
	for i, q := range handled {
		got := resultOf(d.Responses[i].Response)
		w.t.Logf("%s: %v", q.text, got)
		w.equal("the response", got, q.predict(&next))
		w.equal("the response after a reload", resultOf(reloaded.Responses[i].Response),
			q.predict(&nextReloaded))
	}
	written := w.write(d, next)
	for i, q := range handled {
		response := d.Responses[i].Response
		if !written || w.fault(12) { // a write can also succeed after its timeout
			response = txn.Reject(q.body, kafka.ErrCoordinatorNotAvailable)
		}
		w.messages = append(w.messages, func() { q.respond(resultOf(response)) })
	}
}

func resultOf(response kmsg.Response) result {
	with := func(code int16, id int64, epoch int16) result {
		return result{kafka.ErrorCode(code),
			producer{ID: kafka.ProducerID(id), Epoch: kafka.ProducerEpoch(epoch)}}
	}
	switch r := response.(type) {
	case *kmsg.InitProducerIDResponse:
		return with(r.ErrorCode, r.ProducerID, r.ProducerEpoch)
	case *kmsg.EndTxnResponse:
		return with(r.ErrorCode, r.ProducerID, r.ProducerEpoch)
	}
	added := response.(*kmsg.AddPartitionsToTxnResponse)
	return bare(kafka.ErrorCode(added.Transactions[0].Topics[0].Partitions[0].ErrorCode))
}

// checkStates compares DescribeTransactions with the model.
func (w *world) checkStates() {
	q := &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{nameOf(0), nameOf(1)}}
	d, _ := w.machine.Handle(w.moment(), []coordinator.Request{{Body: q}})
	described := d.Responses[0].Response.(*kmsg.DescribeTransactionsResponse)
	for i, got := range described.TransactionStates {
		id := &w.ids[i]
		w.equal("the state", got.State, id.state())
		if !id.exists {
			continue
		}
		w.equal("the producer ID", got.ProducerID, int64(id.owner.ID))
		w.equal("the epoch", got.ProducerEpoch, int16(id.owner.Epoch))
		var listed, want [partitionCount]bool
		for _, topic := range got.Topics {
			for _, p := range topic.Partitions {
				listed[p] = true
			}
		}
		if id.open {
			want = id.partitions
		}
		for _, c := range w.completions {
			for p := 0; c.of.id == i && id.ending && p < partitionCount; p++ {
				want[p] = id.partitions[p] && !c.marked[p]
			}
		}
		w.equal("the partitions without a marker", listed, want)
	}
}

// advanceCompletions sends markers, and completes the transactions that have all of theirs.
func (w *world) advanceCompletions() {
	for _, c := range slices.Clone(w.completions) {
		for _, p := range c.Partitions {
			// Without an epoch bump, a partition cannot tell a coordinator's late retry from the marker of
			// the next transaction. That is why KIP-890 exists.
			if !c.sent[p.Partition] || (w.ids[c.of.id].bumps && w.fault(2)) {
				w.sendMarker(c, p)
			}
		}
		next := w.model
		done := c.marked == next.ids[c.of.id].partitions
		if done {
			w.t.Logf("complete %v", c.of)
			next.complete(&next.ids[c.of.id])
		}
		if w.write(w.machine.Complete(w.moment(), &c.End), next) && done {
			w.completions = slices.DeleteFunc(w.completions, func(o *completion) bool { return o == c })
		}
	}
}

// sendMarker makes one attempt to write a marker. The partition may have no leader.
func (w *world) sendMarker(c *completion, p record.Partition) {
	c.sent[p.Partition] = true
	machine := w.machine
	w.handler.Image = imageWithLeader(1)
	if w.fault(10) {
		w.handler.Image = imageWithLeader(kafka.NoBroker)
	}
	w.handler.markers = markerChannel{to: w.partitions[p.Partition], of: c.of}
	w.run(func(t *task.Task) {
		if len(w.handler.sendMarkers(t, w.statePartition, &c.End, []record.Partition{p})) > 0 {
			c.sent[p.Partition] = false
			return
		}
		w.t.Logf("partition %d has the marker of %v", p.Partition, c.of)
		c.marked[p.Partition] = true
		machine.MarkerWritten(&c.End, p)
	})
}

// pass advances the clock, and runs the coordinator's timeouts and expiry.
func (w *world) pass(ms kafka.Timestamp) {
	w.t.Logf("%d ms pass", ms)
	w.now += ms
	next := w.model
	next.timeOut()
	var d coordinator.Decision
	if w.machine.NextDeadline() <= w.moment().Now {
		d = w.machine.Expire(w.moment())
	}
	w.write(d, next)
	next = w.model
	next.expire()
	w.write(w.machine.CleanUp(w.moment()), next)
}
