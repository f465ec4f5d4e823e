package changelog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/streams/internal/graph"
	"odradek/streams/state"
)

// The first byte of a key in a global store's backend distinguishes checkpoints from data.
const (
	checkpointSpace = 0
	dataSpace       = 1
)

// normalizedMark is the partition whose checkpoint is the latest one at which all keys had the
// codec's spelling. The first release stores keys as their producers wrote them.
const normalizedMark = -1

// idBytes is the length of the prefix with which a key names its schema.
const idBytes = 5

// globalBackend keeps a checkpoint for each partition of the topic, atomically with the data.
type globalBackend struct {
	state.Store
	partition int32 // the partition whose checkpoint the next Apply writes
	respelled bool  // keys may lack the codec's spelling, so the store must be cleared
}

func dataKey(key []byte) []byte { return slices.Concat([]byte{dataSpace}, key) }

func checkpointKey(partition int32) []byte {
	return binary.BigEndian.AppendUint32([]byte{checkpointSpace}, uint32(partition))
}

func (g *globalBackend) Get(dst, key []byte) ([]byte, bool, error) {
	return g.Store.Get(dst, dataKey(key))
}

func (g *globalBackend) Range(from, to []byte, reverse bool, visit func(k, v []byte) bool) error {
	if to != nil {
		to = dataKey(to)
	}
	return g.Store.Range(dataKey(from), to, reverse,
		func(key, value []byte) bool { return visit(key[1:], value) })
}

func (g *globalBackend) Apply(changes []state.Change, checkpoint state.Checkpoint) error {
	batch := make([]state.Change, 0, len(changes)+2)
	for _, c := range changes {
		batch = append(batch, state.Change{Key: dataKey(c.Key), Value: c.Value})
	}
	// encoding a fixed-size type cannot fail
	value, _ := binary.Append(nil, binary.BigEndian, checkpoint)
	batch = append(batch, state.Change{Key: checkpointKey(g.partition), Value: value},
		state.Change{Key: checkpointKey(normalizedMark), Value: value})
	return g.Store.Apply(batch, checkpoint)
}

// checkSpelling sets respelled. It reads all keys only if the first release wrote them, or if their
// codec has several spellings.
func (g *globalBackend) checkSpelling(spec *graph.Store) error {
	// An earlier deployment may have had another schema ID. Such keys begin with 0.
	err := g.Range([]byte{0}, []byte{1}, false, func(key, _ []byte) bool {
		g.respelled = spec.CheckRecord(gateway.Record{Key: key}) != nil
		return len(key) < idBytes
	})
	if err != nil || g.respelled {
		return err
	}
	if mark, err := g.checkpointOf(normalizedMark); err != nil || mark != (state.Checkpoint{}) {
		g.respelled = mark != g.Checkpoint() // after a downgrade, a tombstone may have missed its row
		if err != nil || g.respelled || !spec.HasSpellings() {
			return err
		}
	}
	return g.Range(nil, nil, false, func(key, _ []byte) bool {
		g.respelled = !bytes.Equal(spec.StoredKey(key), key)
		return !g.respelled
	})
}

func (g *globalBackend) Clear() error {
	g.respelled = false
	return g.Store.Clear()
}

func (g *globalBackend) checkpointOf(partition int32) (c state.Checkpoint, err error) {
	value, found, err := g.Store.Get(nil, checkpointKey(partition))
	if !found || err != nil {
		return c, err
	}
	if _, err := binary.Decode(value, binary.BigEndian, &c); err != nil {
		return c, fmt.Errorf("%w: checkpoint of partition %d: %w", state.ErrCorrupt, partition, err)
	}
	return c, nil
}
