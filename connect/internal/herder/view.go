package herder

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strings"
	"time"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
	"odradek/core/order"
)

const (
	pollInterval = 50 * time.Millisecond
	readTimeout  = 5 * time.Second
	// viewAgeMax is how long a view may go without catching up before it is reloaded. It is far below
	// delete.retention.ms, after which the view could miss tombstones.
	viewAgeMax = time.Hour
)

// view is a copy of the config and status topics.
type view struct {
	Layout
	gateway  gateway.Gateway
	reader   gateway.Reader     // nil until the first catchUp
	topicIDs map[string]topicID // of the internal topics
	history  history
	hasStore bool
	// restoredEnd is the offset after the restored records of the config topic, or 0.
	restoredEnd int64
	// rehearsal is set if the connectors were copied from a cluster that may still run them.
	rehearsal bool

	connectors *order.Map[string, connector]
	statuses   *order.Map[statusKey, status]

	configOffset, statusOffset int64 // the next offsets to read
	caughtUp                   time.Time
	complete                   bool // the view has caught up at least once since it was opened
	changed                    bool // set whenever a record is applied
	// unwritten names a connector until its next record or tombstone is applied.
	unwritten string
}

func (v *view) open() error {
	v.close()
	if err := v.identify(); err != nil {
		return err
	}
	starts, err := v.listOffsets(gateway.LogStartOffset)
	if err != nil {
		return err
	}
	pinned := gateway.ReaderConfig{TopicID: func(name string) [16]byte { return v.topicIDs[name] }}
	if v.reader, err = v.gateway.NewReader(pinned); err != nil {
		return err
	}
	v.connectors = order.NewMap[string, connector](strings.Compare)
	v.statuses = order.NewMap[statusKey, status](statusKey.compare)
	v.configOffset, v.statusOffset, v.caughtUp = starts[0], starts[1], v.gateway.Now()
	v.reader.Assign(v.configPartition(), v.configOffset)
	v.reader.Assign(v.statusPartition(), v.statusOffset)
	return nil
}

func (v *view) close() {
	if v.reader != nil {
		v.reader.Close()
	}
	v.reader, v.complete = nil, false
}

func (v *view) listOffsets(boundary gateway.Boundary) ([]int64, error) {
	return v.gateway.ListOffsets(boundary,
		[]gateway.TopicPartition{v.configPartition(), v.statusPartition()})
}

func (v *view) age() time.Duration { return v.gateway.Now().Sub(v.caughtUp) }

// catchUp reads all records that were committed before the call.
func (v *view) catchUp() error {
	if v.reader == nil || v.age() > viewAgeMax {
		if err := v.open(); err != nil {
			return err
		}
	}
	ends, err := v.listOffsets(gateway.LastStableOffset)
	if errors.Is(err, gateway.ErrUnknownTopic) {
		v.close()
		return errors.New(err.Error()) // retriable: open handles a deleted topic
	} else if err == nil && (ends[0] < v.configOffset || ends[1] < v.statusOffset) {
		err = v.poll() // detects a recreated topic
	} else if err == nil {
		err = v.pollFor(0) // one may also end at the same offset
	}
	if err == nil {
		err = v.readTo(ends[0], ends[1])
	}
	if err == nil {
		v.caughtUp, v.complete = v.gateway.Now(), true
	}
	return err
}

func (v *view) readTo(configEnd, statusEnd int64) error {
	for start := v.gateway.Now(); !v.reached(configEnd) || v.statusOffset < statusEnd; {
		if v.gateway.Now().Sub(start) > readTimeout {
			return fmt.Errorf("reading topics %q and %q timed out; a killed process's transaction "+
				"can block them for about 20 s; if this lasts longer, check the brokers",
				v.ConfigTopic, v.StatusTopic)
		}
		if err := v.poll(); err != nil {
			return err
		}
	}
	return nil
}

// reached reports whether the view reflects the config topic up to offset. The reader must also
// have no lag: compaction may have removed a record before offset in favour of a later one that is
// still unread.
func (v *view) reached(offset int64) bool {
	lag, _ := v.reader.Lag(v.configPartition())
	return v.configOffset >= offset && lag == 0
}

// poll applies new records. It closes the view if a batch cannot be applied.
func (v *view) poll() error { return v.pollFor(pollInterval) }

func (v *view) pollFor(timeout time.Duration) error {
	batches, err := v.reader.Poll(timeout)
	for _, batch := range batches {
		if err := v.apply(batch); err != nil {
			v.close()
			return err
		}
	}
	return err
}

func (v *view) apply(batch gateway.Batch) error {
	if errors.Is(batch.Err, gateway.ErrOffsetOutOfRange) ||
		errors.Is(batch.Err, gateway.ErrUnknownTopic) {
		return fmt.Errorf("topic %q was truncated or deleted, and will be read again", batch.Topic)
	} else if batch.Err != nil {
		return fmt.Errorf("read internal topic: %w", batch.Err)
	}
	apply, offset := v.applyStatus, &v.statusOffset
	if batch.Topic == v.ConfigTopic {
		apply, offset = v.applyConfig, &v.configOffset
	}
	for _, r := range batch.Records {
		if !apply(string(r.Key), r.Value) {
			return fmt.Errorf("topic %q has a record at offset %d that Odradek's %s did not write: %w",
				batch.Topic, r.Offset, v.owner(), ErrForeign)
		}
		v.changed = true
	}
	*offset = batch.Next
	return nil
}

func (v *view) applyConfig(key string, value []byte) (valid bool) {
	name, ok := strings.CutPrefix(key, connectorPrefix)
	if ok && name == v.unwritten {
		v.unwritten = ""
	}
	var c connector
	switch {
	case !ok:
		return key == markerKey && string(value) == v.owner()
	case value == nil:
		v.connectors.Delete(name)
	case json.Unmarshal(value, &c) != nil || c.Name != name ||
		c.Tasks < 0 || max(c.Tasks, c.Unfenced, len(c.Slots)) > tasksMax:
		return false
	default:
		v.connectors.Put(name, c)
	}
	return true
}

func (v *view) applyStatus(key string, value []byte) (valid bool) {
	text, ok := strings.CutPrefix(key, statusPrefix)
	var k statusKey
	var s status
	switch {
	case !ok || json.Unmarshal([]byte(text), &k) != nil || k.Task < 0:
		return false
	case value == nil:
		v.statuses.Delete(k)
	case json.Unmarshal(value, &s) != nil:
		return false
	default:
		v.statuses.Put(k, s)
	}
	return true
}

// connector returns the record for name, which is empty if there is no such connector. Clone the
// record before changing it.
func (v *view) connector(name string) connector {
	c, _ := v.connectors.Get(name)
	c.Name = name
	return c
}

// obsolete reports whether a later epoch has replaced the key.
func (v *view) obsolete(k statusKey) bool {
	switch c := v.connector(k.Connector); {
	case k.Epoch >= v.configOffset:
		return false // the key's writer is ahead of this view
	case k.Topic != "":
		return c.TopicsEpoch != k.Epoch
	default:
		return k.Task >= len(c.Slots) || c.taskKey(k.Task) != k
	}
}

func (v *view) statusesOf(name string) iter.Seq2[statusKey, status] {
	return func(yield func(statusKey, status) bool) {
		for k, s := range v.statuses.From(statusKey{Connector: name}) {
			if k.Connector != name || !yield(k, s) {
				return
			}
		}
	}
}

// stopping returns the IDs of the members whose revoked tasks have not reported their exit.
func (v *view) stopping(name string) (members []string) {
	for k, s := range v.statusesOf(name) {
		if k.Topic == "" && v.obsolete(k) {
			members = append(members, s.MemberID)
		}
	}
	return members
}

func (v *view) describe(c connector) control.Connector {
	d := control.Connector{Name: c.Name, Source: c.Source, Config: c.Config, State: c.Target}
	for i, slot := range c.Slots {
		s, found := v.statuses.Get(c.taskKey(i))
		if !found || s.MemberID != slot.ID {
			s.Task = control.Task{State: control.Unassigned, Worker: slot.Worker}
		}
		if cause, halted := v.haltOf(c, i); halted {
			showHalt(&s.Task, cause)
		}
		d.Tasks = append(d.Tasks, s.Task)
		d.Worker = c.Slots[0].Worker
	}
	for k := range v.statusesOf(c.Name) {
		if k.Topic != "" && k.Epoch == c.TopicsEpoch {
			d.Topics = append(d.Topics, k.Topic)
		}
	}
	return d
}
