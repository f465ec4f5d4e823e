package instance

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/schema/contract"
	"odradek/schema/registry/state"
)

// lossRemedy ends every message about missing schemas.
const lossRemedy = "records that use them cannot be decoded until the schemas are imported with " +
	"their old IDs (odradek schemas import), or the topic is restored"

// Follower reads the topics. If they are recreated, truncated or restored, it loads them again from
// the start, and keeps its last snapshot meanwhile. After an error it can be called again.
type Follower struct {
	config  Config
	gateway gateway.Gateway

	reader    gateway.Reader // nil unless a load has begun
	tails     [topicCount]tail
	loads     int
	loadStart time.Time
	earlier   *state.State
	snapshot  *Snapshot
	// replaced is the state before a reload, until the topic has the highest IDs again. Until then,
	// an instance that does not remember them can assign them.
	replaced *state.State
	reported map[string]bool // the versions of replaced whose ID has another schema

	contact      time.Time // when the last successful probe ended
	startChecked time.Time
	verifyBy     time.Time
}

// NewFollower returns a follower without sending a request.
func NewFollower(g gateway.Gateway, c Config) *Follower {
	return &Follower{config: c.withDefaults(), gateway: g, earlier: state.New(c.State)}
}

// Close releases the reader.
func (f *Follower) Close() {
	if f.reader != nil {
		f.reader.Close()
		f.reader = nil
	}
}

// Snapshot returns the latest snapshot, or nil before the first load has ended.
func (f *Follower) Snapshot() *Snapshot { return f.snapshot }

// live reports whether the snapshot is from the current load.
func (f *Follower) live() bool {
	return f.reader != nil && f.snapshot != nil && f.snapshot.load == f.loads
}

// Follow applies the records that have arrived. Call it at least every 10% of Config.Timeout. It
// blocks only to load or check the topics.
func (f *Follower) Follow() error {
	if !f.live() || f.gateway.Now().Sub(f.contact) >= f.config.probeInterval() {
		_, err := f.CatchUp(Offsets{})
		return err
	}
	return f.poll(0)
}

// Current returns a snapshot with every write that any instance has acknowledged before the call.
func (f *Follower) Current() (*Snapshot, error) {
	for deadline := f.gateway.Now().Add(f.config.Timeout); ; {
		end, err := f.gateway.ConfirmEnd(f.config.partitions()[schemasTopic])
		if err != nil {
			return nil, err
		}
		probed := f.live() && f.gateway.Now().Sub(f.contact) < f.config.probeInterval()
		if probed && f.tails[schemasTopic].whole() && f.snapshot.end() == end {
			return f.snapshot, nil
		}
		s, err := f.CatchUp(Offsets{schemasTopic: end.Offset})
		switch {
		case err != nil:
			return nil, err
		case s.TopicID() == end.TopicID && s.end().Offset >= end.Offset:
			return s, nil
		case f.gateway.Now().After(deadline):
			return nil, fmt.Errorf("read topic %q: timed out at offset %d of %d; its leader is changing",
				f.config.Topic, s.end().Offset, end.Offset)
		}
	}
}

// CatchUp reads up to the offsets that the leaders list, which a deposed leader can understate. It
// also waits for the wanted offsets, but only briefly, so the caller must check them.
func (f *Follower) CatchUp(wanted Offsets) (*Snapshot, error) {
	// Only progress up to the first ends of a load extends the deadline. Otherwise the writes to one
	// topic would keep the call waiting for as long as the other cannot be read.
	var firstEnds Offsets
	load := -1
	for deadline := f.gateway.Now().Add(f.config.Timeout); ; {
		ends, err := f.probe()
		if err != nil {
			return nil, err
		}
		if load != f.loads {
			load = f.loads
			firstEnds = ends
		}
		before, begin := f.position(), f.gateway.Now()
		for f.reader != nil && f.gateway.Now().Sub(begin) < f.config.probeInterval() {
			if s := f.snapshot; f.live() && f.tails[0].whole() && f.tails[1].whole() &&
				s.next.covers(ends) &&
				(s.next.covers(wanted) || f.gateway.Now().Sub(begin) >= f.config.pollWait()) {
				return s, nil
			}
			if err := f.poll(f.config.pollWait()); err != nil {
				return nil, err
			}
		}
		progressed := f.position().min(firstEnds) != before.min(firstEnds)
		if now := f.gateway.Now(); f.reader != nil && progressed {
			deadline = now.Add(f.config.Timeout)
		} else if now.After(deadline) {
			return nil, fmt.Errorf("read topics %q: timed out at offsets %d of %d; check that their "+
				"leaders are running", f.config.topics(), f.position(), ends)
		}
	}
}

func (f *Follower) position() Offsets { return Offsets{f.tails[0].next, f.tails[1].next} }

// probe returns the last stable offsets. It begins a load unless the topics are those being read.
func (f *Follower) probe() (Offsets, error) {
	begin := f.gateway.Now()
	topics, err := describeTopics(f.gateway, f.config)
	if err != nil {
		return Offsets{}, err
	}
	for i, t := range topics {
		if f.reader != nil && t.ID != f.tails[i].id {
			f.discard(fmt.Errorf("topic %s was deleted and created again", t.Name))
		}
	}
	var starts []int64
	if f.reader == nil || begin.Sub(f.startChecked) >= f.config.probeInterval() {
		starts, err = f.gateway.ListOffsets(gateway.LogStartOffset, f.config.partitions())
		if err != nil {
			return Offsets{}, err
		}
		f.startChecked = begin
	}
	for i, start := range starts {
		if f.reader != nil && start > f.tails[i].start {
			f.discard(fmt.Errorf("the records of %s before offset %d are gone", topics[i].Name, start))
		}
	}
	ends, err := f.gateway.ListOffsets(gateway.LastStableOffset, f.config.partitions())
	if err != nil {
		return Offsets{}, err
	}
	for i, end := range ends {
		// The awaited offset is that of an earlier topic with this name, or from before a restore.
		if t := &f.tails[i]; f.reader != nil && max(t.next, end) < t.stable {
			f.discard(fmt.Errorf("topic %s no longer reaches offset %d", t.Topic, t.stable))
			return f.probe()
		}
	}
	if f.reader == nil {
		err = f.beginLoad(topics, Offsets(starts), Offsets(ends))
	} else if !f.verifyAfterOutage() && (f.tails[0].verifying || f.tails[1].verifying) &&
		begin.After(f.verifyBy) {
		f.discard(errors.New("the last record that this instance read cannot be read again"))
	}
	f.contact = f.gateway.Now()
	return Offsets(ends), err
}

func (f *Follower) beginLoad(topics []gateway.Topic, starts, ends Offsets) (err error) {
	id := func(name string) [16]byte { return topics[slices.Index(f.config.topics(), name)].ID }
	f.reader, err = f.gateway.NewReader(gateway.ReaderConfig{PartitionBytesMax: 4 << 20, TopicID: id})
	if err != nil {
		return err
	}
	f.loads++
	f.loadStart = f.gateway.Now()
	for i, p := range f.config.partitions() {
		f.tails[i] = tail{TopicPartition: p, id: topics[i].ID, start: starts[i], next: starts[i],
			stable: ends[i], state: state.New(f.config.State)}
		f.reader.Assign(p, starts[i])
	}
	f.publish() // the topics may be empty
	return nil
}

// verifyAfterOutage rereads each topic's last record if the brokers have been out of reach. A topic
// that was restored meanwhile has the same ID, and can have grown beyond the follower's position.
func (f *Follower) verifyAfterOutage() (outage bool) {
	now := f.gateway.Now()
	if now.Sub(f.contact) < f.config.outageMin() {
		return false
	}
	f.verifyBy = now.Add(f.config.outageMin())
	for i := range f.tails {
		if t := &f.tails[i]; t.last != nil && !t.verifying {
			t.verifying = true
			f.reader.Assign(t.TopicPartition, t.last.Offset)
		} else if t.last == nil {
			t.next = t.start
			f.reader.Assign(t.TopicPartition, t.start)
		}
	}
	return true
}

func (f *Follower) poll(timeout time.Duration) error {
	batches, err := f.reader.Poll(timeout)
	if err != nil {
		f.discard(nil) // the reader is unusable
		return err
	} else if len(batches) == 0 {
		return nil
	} else if f.gateway.Now().Sub(f.contact) >= f.config.outageMin() {
		for i := range f.tails { // the process was paused, so drop the batches until the next probe
			if t := &f.tails[i]; t.verifying {
				f.reader.Assign(t.TopicPartition, t.last.Offset)
			} else {
				f.reader.Assign(t.TopicPartition, t.next)
			}
		}
		return nil
	}
	for _, b := range batches {
		t := &f.tails[slices.Index(f.config.topics(), b.Topic)]
		err := t.consume(b, f.live(), f.config.Logger)
		if errors.Is(err, gateway.ErrAuthorization) {
			f.discard(nil)
			return err
		} else if err != nil {
			f.discard(err)
			return nil
		}
	}
	f.publish()
	return nil
}

// discard ends a load. Only its floors are kept.
func (f *Follower) discard(reason error) {
	if reason != nil {
		f.config.Logger.Warn("loading the schemas again", "reason", reason)
	}
	f.earlier = withFloors(f.earlier, f.tails[schemasTopic].state, f.tails[idsTopic].state)
	f.Close()
}

func (f *Follower) publish() {
	schemas, ids := &f.tails[schemasTopic], &f.tails[idsTopic]
	if !schemas.whole() || !ids.whole() {
		return
	} else if !f.live() {
		f.reportLoad(schemas)
		if f.replaced == nil && f.snapshot != nil {
			f.replaced, f.reported = f.snapshot.State, map[string]bool{}
		}
	}
	if f.replaced != nil {
		f.reportReassigned(schemas.state)
	}
	f.snapshot = &Snapshot{State: schemas.state, ids: ids.state, earlier: f.earlier,
		topicIDs: [...][16]byte{schemas.id, ids.id}, next: f.position(), load: f.loads,
		recent: ids.recent, endsInMarker: schemas.last != nil && schemas.last.Offset+1 < schemas.next,
		unobserved: f.unobserved(),
		Foreign:    schemas.last != nil && !schemas.isOwn && f.config.Topic != DefaultTopic}
	schemas.state, ids.state = schemas.state.Fork(), ids.state.Fork()
}

// unobserved returns Snapshot.unobserved. The second topic is empty until an instance has run. A
// restore from an object store can lose more of the main topic than of that one, including a skip.
// The timestamps in a copy of another registry's topic mean nothing.
func (f *Follower) unobserved() time.Duration {
	if f.tails[idsTopic].last == nil {
		return 0
	}
	written := f.tails[idsTopic].last.Timestamp
	if t := &f.tails[schemasTopic]; t.state.MayHaveSkipped() && t.last.Timestamp > 0 {
		written = min(written, t.last.Timestamp)
	}
	return f.loadStart.Sub(time.UnixMilli(written))
}

func (f *Follower) reportLoad(t *tail) {
	logger := f.config.Logger
	logger.Info("loaded the schemas", "versions", t.state.Len(), "skipped_records", t.skipped,
		"duration", f.gateway.Now().Sub(f.loadStart).Round(time.Millisecond))
	if versions := t.state.Undecrypted(); len(versions) > 0 {
		logger.Error("some versions are served without their encrypted properties; "+
			contract.WithheldRemedy, "versions", len(versions), "first_subject", versions[0].Subject)
	}
	switch old := f.snapshot; {
	case old != nil && t.state.Len() < old.State.Len():
		logger.Error("the topic has fewer schemas than before; unless they were deleted on purpose, "+
			lossRemedy, "before", old.State.Len(), "now", t.state.Len())
	case t.start > 0:
		logger.Warn("the topic's first records are gone; if retention or delete-records removed "+
			"schemas, "+lossRemedy, "log_start_offset", t.start)
	}
}

func (f *Follower) reportReassigned(s *state.State) {
	reassigned, logger := s.Reassigned(f.replaced), f.config.Logger
	for _, v := range reassigned {
		key := fmt.Sprint(v.Version.Version, " ", v.Subject)
		if f.reported[key] || len(f.reported) == warningsMax {
			continue
		}
		f.reported[key] = true
		logger.Error("an ID now has another schema, so its older records can be decoded wrongly",
			"id", v.ID, "old_subject", v.Subject, "old_version", v.Version.Version,
			"affected_versions", len(reassigned))
	}
	if !slices.ContainsFunc(f.replaced.Floors(),
		func(old state.Floor) bool { return old.ID > s.HighestID(old.Context) }) {
		f.replaced = nil
	}
}
