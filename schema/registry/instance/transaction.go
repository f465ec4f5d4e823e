package instance

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"odradek/client/gateway"
	"odradek/schema/registry/state"
)

const transactionalIDPrefix = "odradek-registry-"

var errOvertaken = errors.New("another client wrote to the topic during the transaction")

// transaction is a compare-and-set on the topics. All instances share a transactional ID, so a
// commit proves that no other instance has written since the transaction read the state.
type transaction struct {
	*Writer
	requests []*Request
	deadline time.Time
	// doubt is the state on which the requests were decided, if their commit may have succeeded.
	doubt *Snapshot
	// restores is set by begin.
	restores state.Restores
}

func (t *transaction) attempt() error {
	start, err := t.begin()
	if err != nil {
		return err
	}
	if t.doubt != nil {
		// The new producer has ended the earlier transaction, one way or the other.
		switch committed, known := start.committed(t.doubt); {
		case !known:
			t.Close()
			t.fail(errors.New("the topic was reloaded during the commit"))
			return nil
		case committed:
			t.Close()
			return nil
		}
		t.doubt = nil
	}
	ends, err := t.send(start, t.decide(start))
	if err != nil {
		return err
	}
	result := t.producer.Commit(gateway.Generation{}, nil)
	if result.Outcome == gateway.Committed || result.Outcome == gateway.Unknown {
		t.doubt = start
	}
	if result.Outcome != gateway.Committed {
		return result.Err
	}
	t.adoptedIn = start.load
	_, err = t.readTo(start, ends) // once this instance can read the commit, every instance can
	t.committed = t.gateway.Now()
	return err
}

// begin opens a transaction, and returns the state that precedes it. It writes a record to find the
// end of each topic: a deposed leader can list a stale offset, but cannot acknowledge a write.
func (t *transaction) begin() (*Snapshot, error) {
	before, err := t.view.CatchUp(Offsets{})
	if err != nil {
		return nil, err
	}
	bytesMax, err := checkWritable(t.gateway, t.config, before)
	if err != nil {
		return nil, err
	}
	if t.restores, err = describeRestores(t.gateway, t.config, before); err != nil {
		return nil, err
	}
	if t.topicIDs != before.topicIDs || t.bytesMax != bytesMax {
		t.Close()
		t.topicIDs, t.bytesMax = before.topicIDs, bytesMax
	}
	ends, err := t.open()
	if err != nil {
		return nil, err
	}
	markers := Offsets{ends[0] - 1, ends[1] - 1}
	start, err := t.readTo(before, markers)
	if err == nil && start.next != markers {
		err = errOvertaken // this transaction no longer holds readers back, so it was aborted
	}
	return start, err
}

// open writes the transaction's first records, and returns the offsets after them.
func (t *transaction) open() (Offsets, error) {
	if t.producer == nil {
		if err := t.yield(); err != nil {
			return Offsets{}, err
		}
		begin, batching := t.gateway.Now(), gateway.Batching{BytesMax: t.bytesMax}
		defer func() { t.setup = t.gateway.Now().Sub(begin) }()
		producer, err := t.gateway.NewProducer(gateway.ProducerConfig{
			TransactionalID: transactionalIDPrefix + t.config.Topic, Timeout: t.config.Timeout,
			Batching: func(string) gateway.Batching { return batching }})
		if err != nil {
			return Offsets{}, err
		}
		t.producer = producer
	}
	return t.flush([topicCount][]state.Record{{state.Noop()}, {state.Noop()}})
}

// yield gives an open transaction time to end. A new producer aborts it, so busy instances would
// otherwise spend their time undoing each other's work.
func (t *transaction) yield() error {
	partition := t.config.partitions()[idsTopic:]
	deadline := t.gateway.Now().Add(t.config.probeInterval())
	for t.gateway.Now().Before(deadline) {
		stable, err := t.gateway.ListOffsets(gateway.LastStableOffset, partition)
		if err != nil {
			return err
		}
		end, err := t.gateway.ListOffsets(gateway.HighWatermark, partition)
		if err != nil || end[0] <= stable[0] {
			return err
		}
		if err := t.gateway.Sleep(t.config.pollWait() / 20); err != nil {
			return err
		}
	}
	return nil
}

// decide sets the requests' errors, and returns the records for each topic.
func (t *transaction) decide(start *Snapshot) (records [topicCount][]state.Record) {
	t.reportLoss(start)
	draft := start.State.Fork()
	add := func(more []state.Record) {
		for _, r := range more {
			_ = draft.Apply(r) // a state accepts the records that it has made
		}
		records[schemasTopic] = append(records[schemasTopic], more...)
	}
	add(draft.NoteUpgrade())
	add(draft.Unrecorded(start.floors()))
	if skips := draft.SkipLostIDs(t.restores); len(skips) > 0 {
		t.config.Logger.Info("skipping the IDs that a restore may have lost")
		add(skips)
	}
	adoption, copied := draft.Adopt(t.origin(start))
	if copied {
		t.config.Logger.Warn("the node's files are a copy, so the registry skips the IDs that the " +
			"original may have assigned; if the copy lacks schemas, " + lossRemedy)
	}
	add(adoption)
	if ticks := int64(start.unobserved / t.config.IDTick); ticks > 0 && t.adoptedIn != start.load {
		t.config.Logger.Info("skipping IDs, in case the brokers have returned to a backup",
			"time_without_writes", start.unobserved.Round(time.Second))
		add(draft.SkipElapsed(ticks))
	}
	add(draft.SkipBelow(t.config.IDMin))
	add(draft.Repairs())
	for _, r := range t.requests {
		if !r.wanted() {
			r.Err = state.Errorf(state.CodeTimeout, "the request was cancelled")
			continue
		}
		change, err := r.Decide(draft)
		if r.Err = cmp.Or(err, t.checkSizes(change)); r.Err == nil {
			add(change)
		}
	}
	add(draft.Unrecorded(draft.Floors()))
	records[idsTopic] = start.ids.Unrecorded(draft.Floors())
	return records
}

func (t *transaction) checkSizes(records []state.Record) error {
	for _, r := range records {
		if size := gateway.BatchBytes(&gateway.Record{Key: r.Key, Value: r.Value}); size > t.bytesMax {
			return state.Errorf(state.CodeTooLarge, "the record has %d bytes, and topic %q takes %d; "+
				"split the schema by means of references", size, t.config.Topic, t.bytesMax)
		}
	}
	return nil
}

// send writes the records, and returns the end offsets. They must directly follow the first record,
// because a client that does not share the transactional ID is not fenced.
func (t *transaction) send(start *Snapshot, records [topicCount][]state.Record) (Offsets, error) {
	ends, err := t.flush(records)
	for i := range ends {
		if err == nil && ends[i] != start.next[i]+1+int64(len(records[i])) {
			err = errOvertaken
		}
	}
	return ends, err
}

func (t *transaction) flush(records [topicCount][]state.Record) (ends Offsets, err error) {
	for i, p := range t.config.partitions() {
		for _, r := range records[i] {
			t.producer.Send(p, t.stamp(r))
		}
	}
	flushed := t.producer.Flush()
	if len(flushed) != topicCount {
		return ends, cmp.Or(t.producer.Commit(gateway.Generation{}, nil).Err, errOvertaken)
	}
	return Offsets{flushed[0].Offset, flushed[1].Offset}, nil // sorted by name
}

// readTo returns a snapshot of the same topics as before that has reached the offsets.
func (t *transaction) readTo(before *Snapshot, offsets Offsets) (*Snapshot, error) {
	for deadline := t.gateway.Now().Add(t.config.Timeout); ; {
		s, err := t.view.CatchUp(offsets)
		switch {
		case err != nil:
			return nil, err
		case s.topicIDs != before.topicIDs:
			return nil, errors.New("a topic was created again during the transaction")
		case s.next.covers(offsets):
			return s, nil
		case t.gateway.Now().After(deadline):
			return nil, fmt.Errorf("topics %q are readable up to offsets %d, not %d; an earlier "+
				"transaction is still open", t.config.topics(), s.next, offsets)
		}
	}
}

func (t *transaction) fail(err error) {
	operation := fmt.Sprintf("write topic %q", t.config.Topic)
	if t.doubt != nil {
		operation += " (the change may have taken effect)"
	}
	for _, r := range t.requests {
		r.Err = StorageError(operation, err)
	}
}
