package replica

import (
	"encoding/binary"
	"fmt"
	"slices"

	"odradek/streams/state"
)

// The first byte of a key in a global store's backend distinguishes checkpoints from data.
const (
	checkpointSpace = 0
	dataSpace       = 1
)

// globalBackend keeps a checkpoint for each partition of the topic, atomically with the data.
type globalBackend struct {
	state.Store
	partition int32 // the partition whose checkpoint the next Apply writes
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
	batch := make([]state.Change, 0, len(changes)+1)
	for _, c := range changes {
		batch = append(batch, state.Change{Key: dataKey(c.Key), Value: c.Value})
	}
	// encoding a fixed-size type cannot fail
	value, _ := binary.Append(nil, binary.BigEndian, checkpoint)
	batch = append(batch, state.Change{Key: checkpointKey(g.partition), Value: value})
	return g.Store.Apply(batch, checkpoint)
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
