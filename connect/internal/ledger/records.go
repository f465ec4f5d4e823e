package ledger

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"odradek/client/gateway"
	"odradek/connect/internal/offsets"
)

// The names of the notes in the offset topic. All but acceptedNote follow a task's index and "/".
const (
	taskNote         = "task"
	commitNote       = "commit"
	topicPrefix      = "topic/"
	checkpointPrefix = "checkpoint/"
	// acceptedNote has the version of the offset topic in which an operator has set the offsets.
	acceptedNote = "accepted"
)

// inflatedBytesMax bounds a decompressed checkpoint.
const inflatedBytesMax = 64 << 20

// identity is the value of taskNote.
type identity struct {
	Tasks int `json:"tasks"`
	// First and Offsets are the versions of the offset topic when the ledger began, and when it last
	// agreed with the outputs.
	First   version `json:"first"`
	Offsets version `json:"offsets"`
	// Producers are the task's latest producer IDs, oldest first.
	Producers []producer `json:"producers"`
	// Acknowledges is set if the source's system may discard what has been committed.
	Acknowledges bool `json:"acknowledges,omitempty"`
	// Blind is set if the source started without offsets in a topic that a restore had left empty.
	Blind bool `json:"blind,omitempty"`
}

// commit is the value of commitNote.
type commit struct {
	// Sum is position.sum. It differs if a restore has split the transaction, or if a worker without
	// a ledger has committed since.
	Sum    uint64 `json:"sum,string"`
	Millis int64  `json:"time"`
}

// output is what a task has written to a topic. Its slices are never modified.
type output struct {
	version
	// SinceMillis is the time of the first use, and Starts has the partitions' ends at that time.
	SinceMillis int64        `json:"since"`
	Starts      perPartition `json:"starts,omitempty"`
	// Ends has the offset after the task's last record, or 0.
	Ends perPartition `json:"ends,omitempty"`
	Written
	Eras []era `json:"eras,omitempty"`
	// Suspects are restored records that the task may have written with an unrecorded producer ID.
	Suspects []Digest `json:"suspects,omitempty"`
	// Unsearched is set if the topic has survivors, although the restored ledger did not list it.
	Unsearched bool `json:"unsearched,omitempty"`
}

// Written summarizes the records of a source for one topic.
type Written struct {
	Records int64  `json:"records,omitempty"`
	Last    Digest `json:"last,omitempty,string"`
}

// Add appends later records.
func (w *Written) Add(later Written) {
	w.Records += later.Records
	w.Last = later.Last
}

// perPartition holds an offset for each partition. Those beyond its length have 0.
type perPartition []int64

func (o perPartition) at(partition int32) int64 {
	if int(partition) >= len(o) {
		return 0
	}
	return o[partition]
}

// with returns a copy in which a partition has an offset.
func (o perPartition) with(partition int32, offset int64) perPartition {
	if o.at(partition) == offset {
		return o
	}
	changed := make(perPartition, max(len(o), int(partition)+1))
	copy(changed, o)
	changed[partition] = offset
	return changed
}

// withAll returns a copy that has the given offsets.
func (o perPartition) withAll(offsets []gateway.Offset) perPartition {
	changed := slices.Clone(o)
	for _, end := range offsets {
		for len(changed) <= int(end.Partition) {
			changed = append(changed, 0)
		}
		changed[end.Partition] = end.Offset
	}
	return changed
}

// offset is the value of a source offset's record. Own is set if this task has written it.
type offset struct {
	Value string `json:"value"`
	Own   bool   `json:"own,omitempty"`
}

// position is the state of a task between two transactions.
type position struct {
	Offsets map[string]offset `json:"offsets"` // by record key
	Outputs map[string]output `json:"outputs"` // by topic
}

// sum is a checksum that a commit can update for just the offsets and topics that it changes.
func (p position) sum() (sum uint64) {
	for _, key := range sortedKeys(p.Offsets) {
		sum += p.Offsets[key].sum(key)
	}
	for _, topic := range sortedKeys(p.Outputs) {
		sum += p.Outputs[topic].sum(topic)
	}
	return sum
}

func (o offset) sum(key string) uint64 {
	if !o.Own {
		return 0
	}
	return checksum(key, o.Value)
}

func (o output) sum(topic string) uint64 {
	if len(o.Ends) == 0 {
		return 0
	}
	return checksum(topic, fmt.Sprint(o.Ends, o.Records))
}

func checksum(name, value string) uint64 {
	hash := fnv.New64a()
	fmt.Fprint(hash, value, "\x00", name)
	return hash.Sum64()
}

// checkpoint is an earlier position.
type checkpoint struct {
	Number uint64 `json:"number"`
	Millis int64  `json:"time"`
	// Producer is the producer ID of the transaction that followed.
	Producer int64  `json:"producer"`
	Gzip     []byte `json:"gzip"` // of the position
}

func (p position) compress() []byte {
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, _ = w.Write(encode(p)) // a buffer accepts every write
	_ = w.Close()
	return compressed.Bytes()
}

func (c checkpoint) position() (p position, valid bool) {
	r, err := gzip.NewReader(bytes.NewReader(c.Gzip))
	if err != nil {
		return p, false
	}
	err = json.NewDecoder(io.LimitReader(r, inflatedBytesMax)).Decode(&p)
	return p, err == nil && p.Offsets != nil
}

// account is all that one task has stored. Its Tasks is 0 if it has no valid taskNote.
type account struct {
	identity
	commit      commit
	outputs     map[string]output
	checkpoints map[string]checkpoint // by the name of the note
	notes       []string
}

// loadAccounts returns the accounts by task index. It skips malformed notes, which the checksum
// reveals.
func loadAccounts(stored *offsets.Snapshot) map[int]*account {
	accounts := map[int]*account{}
	notes := stored.Ledger()
	for _, name := range sortedKeys(notes) {
		task, entry, _ := strings.Cut(name, "/")
		index, err := strconv.Atoi(task)
		if err != nil {
			continue
		}
		if accounts[index] == nil {
			accounts[index] = &account{outputs: map[string]output{}, checkpoints: map[string]checkpoint{}}
		}
		accounts[index].add(name, entry, notes[name])
	}
	return accounts
}

func (a *account) add(name, entry string, value []byte) {
	a.notes = append(a.notes, name)
	topic, isTopic := strings.CutPrefix(entry, topicPrefix)
	switch {
	case entry == taskNote:
		a.identity, _ = decode[identity](value)
	case entry == commitNote:
		a.commit, _ = decode[commit](value)
	case isTopic:
		if o, valid := decode[output](value); valid {
			a.outputs[topic] = o
		}
	case strings.HasPrefix(entry, checkpointPrefix):
		a.checkpoints[name], _ = decode[checkpoint](value)
	}
}

func encode(note any) []byte {
	data, err := json.Marshal(note)
	if err != nil {
		panic(err) // notes have only strings, integers and booleans
	}
	return data
}

func decode[T any](data []byte) (zero T, valid bool) {
	var note T
	if json.Unmarshal(data, &note) != nil {
		return zero, false
	}
	return note, true
}

func sortedKeys[K int | string, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
