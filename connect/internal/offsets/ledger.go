package offsets

import (
	"maps"
	"slices"
	"strings"

	"odradek/client/gateway"
	"odradek/connect"
)

// WriterHeader names the task that has written an offset, if its connector has several.
const WriterHeader = "odradek.task"

// The key of a note of package ledger has the connector and the note's name in these fields.
const ledgerField, entryField = "odradek.ledger", "entry"

// memoryPrefix begins the name of a converter's note, which has the same fields.
const memoryPrefix = "converter/"

// Write is a record, without a timestamp, and its destination.
type Write struct {
	Partition gateway.TopicPartition
	Record    gateway.Record
}

// Stored is the record of an offset.
type Stored struct {
	Key, Value string
	Writer     string // the value of WriterHeader
	Partition  int32
	Offset     int64
}

// Topic returns the name of the offset topic.
func (s *Snapshot) Topic() string { return s.topic }

// TopicID returns the ID that the offset topic had before it was read.
func (s *Snapshot) TopicID() [16]byte { return s.topicID }

// Partitions returns the offset topic's partition count.
func (s *Snapshot) Partitions() int32 { return s.partitions }

// Records returns the records of All.
func (s *Snapshot) Records() (all []Stored) {
	for _, key := range slices.Sorted(maps.Keys(s.entries)) {
		all = append(all, s.entries[key].stored)
	}
	return all
}

// Decode returns the offset in a record that has passed Check or comes from Encode.
func (s *Snapshot) Decode(key, value string) (o connect.SourceOffset) {
	o.Partition, _ = decodeKey([]byte(key), s.connector)
	o.Offset, _ = decodeObject([]byte(value))
	return o
}

// EncodeRaw is Encode for the key and value of such a record. An empty value deletes the offset.
func (s *Snapshot) EncodeRaw(key, value string) (w Write) {
	w.Partition, w.Record, _ = s.Encode(s.Decode(key, "")) // decoded JSON always encodes
	if value != "" {
		w.Record.Value = []byte(value)
	}
	return w
}

// Ledger returns the connector's ledger notes by name. The caller must not modify them.
func (s *Snapshot) Ledger() map[string][]byte { return s.ledger }

// EncodeLedger returns the record that stores a ledger note, or deletes it if value is nil.
func (s *Snapshot) EncodeLedger(name string, value []byte) Write {
	// strings always encode
	key, _ := encodeKey("", map[string]any{ledgerField: s.connector, entryField: name})
	return Write{gateway.TopicPartition{Topic: s.topic}, gateway.Record{Key: key, Value: value}}
}

// Memory returns the converters' notes by name. They are about the source's topics, so they outlast
// its offsets. The caller must not modify them.
func (s *Snapshot) Memory() map[string][]byte { return s.memory }

// EncodeMemory returns the records that store converters' notes, or delete those that are nil.
func (s *Snapshot) EncodeMemory(notes map[string][]byte) (writes []Write) {
	for _, name := range slices.Sorted(maps.Keys(notes)) {
		writes = append(writes, s.EncodeLedger(memoryPrefix+name, notes[name]))
	}
	return writes
}

func (s *Snapshot) addLedgerNote(at location, r gateway.Record) {
	fields, _ := decodeKey([]byte(at.key), "")
	name, named := fields[entryField].(string)
	if !named || at.partition != 0 || fields[ledgerField] != s.connector {
		return
	}
	if rest, isMemory := strings.CutPrefix(name, memoryPrefix); isMemory {
		s.memory[rest] = r.Value
	} else {
		s.ledger[name] = r.Value
	}
}

func storedOf(at location, r gateway.Record) Stored {
	stored := Stored{Key: at.key, Value: string(r.Value), Partition: at.partition, Offset: r.Offset}
	for _, h := range r.Headers {
		if h.Key == WriterHeader {
			stored.Writer = string(h.Value)
		}
	}
	return stored
}
