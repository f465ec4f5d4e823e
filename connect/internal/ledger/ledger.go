package ledger

import (
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"time"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/offsets"
	"odradek/core/protocol/ancestry"
)

const (
	// Checkpoint n replaces the previous one with as many trailing zero bits, so their distances
	// double with their age. Checkpoint 0 stays.
	checkpointLevels   = 12
	checkpointBytesMax = 512 << 10
	// checkpointByteTime spaces large checkpoints, to about 4 KB per second.
	checkpointByteTime = 250 * time.Microsecond
	// leapMin is below the distance that a partition skips when it is recovered from the bucket.
	leapMin = 1 << 28
	// suspicionTime is how long a task must write without repeating a suspect to clear them.
	suspicionTime = 5 * time.Minute
)

// Config describes the task of a ledger.
type Config struct {
	Gateway gateway.Gateway
	// Task has the identity and the logger.
	Task *connect.Task
	// Stored must have been read after the task's predecessors were fenced.
	Stored *offsets.Snapshot
	// Active has the connector's topics, with the IDs that they had when it last used them.
	Active []gateway.Topic
	// Timeout bounds a read without progress, and Interval is the least time between checkpoints.
	Timeout, Interval time.Duration
	RecordBytesMax    int
}

// Ledger records the commits of one session of a task. After a failed commit, open another.
type Ledger struct {
	Config
	accounts   map[int]*account // as stored when the session began
	topics     map[string]ancestry.Topic
	generation int64
	hasStore   bool
	opened     version // of the offset topic
	// peers are the accounts as isWrittenByPeers has last read them.
	peers map[int]*account

	identity identity
	position position
	sum      uint64 // of position

	// What the next commit stores. During a repair, it stores only the notes in due.
	due                           map[string][]byte
	obsolete                      []string // notes
	changedOffsets, changedTopics map[string]bool

	nextCheckpoint uint64
	checkpointAt   time.Time
	writingSince   time.Time
	// replay is nil unless the task has gone back, or has survivors.
	replay *Replay
}

// Transaction is what a task is about to commit.
type Transaction struct {
	Producer int64
	Ends     []gateway.Offset
	// Topics has each topic's records, including the survivors that were not sent.
	Topics  map[string]Written
	Offsets []offsets.Write
}

// Offsets returns the offsets with which to open the source.
func (l *Ledger) Offsets() (all []connect.SourceOffset) {
	if l.replay == nil {
		return l.Stored.All()
	}
	for _, key := range sortedKeys(l.position.Offsets) {
		all = append(all, l.Stored.Decode(key, l.position.Offsets[key].Value))
	}
	return all
}

// TopicID returns the ID that a topic had when the task last wrote to it, or zero.
func (l *Ledger) TopicID(name string) [16]byte { return l.position.Outputs[name].topicID() }

// Begin states whether the opened source acknowledges commits to its system. It reports whether the
// ledger needs a commit even if the source is idle.
func (l *Ledger) Begin(acknowledges bool) bool {
	if l.identity.Acknowledges != acknowledges {
		l.identity.Acknowledges = acknowledges
		l.put(taskNote, l.identity)
	}
	return len(l.due) > 0
}

// Repairing reports whether the source has yet to pass its survivors.
func (l *Ledger) Repairing() bool { return l.replay != nil && l.replay.survivors.count > 0 }

// Commit returns the records that complete a transaction: the offsets and the ledger's notes.
func (l *Ledger) Commit(t Transaction) ([]offsets.Write, error) {
	if slices.ContainsFunc(t.Ends, l.isUnexpected) {
		if err := l.Check(); err != nil {
			return nil, err
		}
	}
	l.addProducer(t.Producer)
	if l.replay == nil {
		l.addCheckpoint(t.Producer)
	}
	l.advance(t)
	if l.Repairing() {
		return l.takeDue(), nil
	}
	l.replay = nil
	if l.identity.Offsets.ID != l.opened.ID ||
		!slices.Equal(l.identity.Offsets.Recovered, l.opened.Recovered) {
		l.identity.Offsets = l.opened
		l.put(taskNote, l.identity)
	}
	for _, topic := range sortedKeys(l.changedTopics) {
		l.put(topicPrefix+topic, l.position.Outputs[topic])
	}
	clear(l.changedTopics)
	l.put(commitNote, commit{Sum: l.sum, Millis: l.Gateway.Now().UnixMilli()})
	return slices.Concat(l.takeObsolete(), l.takeDue(), l.takeOffsets(t.Offsets)), nil
}

// isUnexpected reports whether a partition's end suggests that it was restored under the producer.
func (l *Ledger) isUnexpected(end gateway.Offset) bool {
	o := l.position.Outputs[end.Topic]
	growth := end.Offset - max(o.Ends.at(end.Partition), o.Starts.at(end.Partition))
	return growth <= 0 || growth > leapMin
}

// addCheckpoint stores the position before a transaction, if a checkpoint is due and fits.
func (l *Ledger) addCheckpoint(producer int64) {
	now := l.Gateway.Now()
	if l.identity.Acknowledges || now.Before(l.checkpointAt) {
		return
	}
	c := checkpoint{Number: l.nextCheckpoint, Millis: now.UnixMilli(), Producer: producer,
		Gzip: l.position.compress()}
	l.checkpointAt = now.Add(max(l.Interval, time.Duration(len(c.Gzip))*checkpointByteTime))
	if len(encode(c)) > min(checkpointBytesMax, l.RecordBytesMax/2) {
		return
	}
	slot := 0
	if c.Number > 0 {
		slot = min(bits.TrailingZeros64(c.Number)+1, checkpointLevels)
	}
	l.put(checkpointPrefix+strconv.Itoa(slot), c)
	l.nextCheckpoint++
}

// advance moves the position past a transaction.
func (l *Ledger) advance(t Transaction) {
	for _, w := range t.Offsets {
		key := string(w.Record.Key)
		l.sum -= l.position.Offsets[key].sum(key)
		delete(l.position.Offsets, key)
		if w.Record.Value != nil {
			l.position.Offsets[key] = offset{Value: string(w.Record.Value), Own: true}
		}
		l.sum += l.position.Offsets[key].sum(key)
		l.changedOffsets[key] = true
	}
	ends := map[string][]gateway.Offset{}
	for _, end := range t.Ends {
		ends[end.Topic] = append(ends[end.Topic], end)
	}
	now := l.Gateway.Now()
	if l.writingSince.IsZero() && len(t.Topics) > 0 {
		l.writingSince = now
	}
	for _, topic := range sortedKeys(t.Topics) {
		o := l.position.Outputs[topic]
		o.Add(t.Topics[topic])
		o.Eras = appendRecent(o.Eras, era{TopicID: o.ID, Generation: l.generation}, erasMax)
		o.Ends = o.Ends.withAll(ends[topic])
		if now.Sub(l.writingSince) > suspicionTime {
			o.Suspects = nil
		}
		l.setOutput(topic, o)
	}
}

func (l *Ledger) setOutput(topic string, o output) {
	l.sum += o.sum(topic) - l.position.Outputs[topic].sum(topic)
	l.position.Outputs[topic] = o
	l.changedTopics[topic] = true
}

func (l *Ledger) noteName(entry string) string { return strconv.Itoa(l.Task.Index) + "/" + entry }

func (l *Ledger) put(entry string, note any) { l.due[l.noteName(entry)] = encode(note) }

func (l *Ledger) takeDue() (writes []offsets.Write) {
	for _, name := range sortedKeys(l.due) {
		writes = append(writes, l.Stored.EncodeLedger(name, l.due[name]))
	}
	clear(l.due)
	return writes
}

func (l *Ledger) takeObsolete() (writes []offsets.Write) {
	for _, name := range l.obsolete {
		writes = append(writes, l.Stored.EncodeLedger(name, nil))
	}
	l.obsolete = nil
	return writes
}

// takeOffsets returns a transaction's offsets, and those that a repair has held back or reverted.
func (l *Ledger) takeOffsets(writes []offsets.Write) []offsets.Write {
	writes = slices.Clone(writes)
	for _, w := range writes {
		delete(l.changedOffsets, string(w.Record.Key))
	}
	for _, key := range sortedKeys(l.changedOffsets) {
		writes = append(writes, l.Stored.EncodeRaw(key, l.position.Offsets[key].Value))
	}
	clear(l.changedOffsets)
	if l.Task.Count > 1 {
		headers := []gateway.Header{{Key: offsets.WriterHeader, Value: []byte(l.writer())}}
		for i := range writes {
			writes[i].Record.Headers = headers
		}
	}
	return writes
}

// writer is the task's value of offsets.WriterHeader.
func (l *Ledger) writer() string { return fmt.Sprintf("%d/%d", l.Task.Index, l.Task.Count) }
