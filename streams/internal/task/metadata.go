package task

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"strings"
)

// Every committed offset of a task carries metadataPrefix and the base64 of big-endian fields:
//
//	| stream time: 64 | name hash: 64 | value: 64 | name hash: 64 | value: 64 | ...
//
// Variables are identified by name, so that they survive edits of the topology.
const metadataPrefix = "odradek1:"

// durableVariablesMax keeps the metadata within a broker's default limit of 4,096 bytes.
const durableVariablesMax = 190

// variable is operator state that a rollback restores.
type variable struct {
	value   *int64
	durable bool
	id      uint64
}

func variableID(name string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(name))
	return h.Sum64()
}

func (t *Task) encodeMetadata() string {
	data := binary.BigEndian.AppendUint64(nil, uint64(t.streamTime))
	for _, v := range t.variables {
		if v.durable {
			data = binary.BigEndian.AppendUint64(data, v.id)
			data = binary.BigEndian.AppendUint64(data, uint64(*v.value))
		}
	}
	return metadataPrefix + base64.RawStdEncoding.EncodeToString(data)
}

// restoreMetadata restores stream time and the durable variables from the committed metadata with
// the highest stream time. The inputs' metadata differs only if an input is new, a tool has reset
// its offset, or a non-transactional commit was partial.
func (t *Task) restoreMetadata() error {
	var values map[uint64]int64
	for _, offset := range t.config.Offsets {
		if in := t.Input(offset.Topic); in == nil || in.Partition != offset.Partition {
			continue
		}
		if streamTime, v := decodeMetadata(offset.Metadata); v != nil && streamTime >= t.streamTime {
			t.streamTime, values = streamTime, v
		}
	}
	durable := 0
	for _, v := range t.variables {
		if !v.durable {
			continue
		}
		durable++
		if value, ok := values[v.id]; ok {
			*v.value = value
		}
	}
	if durable > durableVariablesMax {
		return fmt.Errorf("windows and joins need %d values in offset metadata, and %d fit; "+
			"split the subtopology with Repartition", durable, durableVariablesMax)
	}
	return nil
}

// decodeMetadata returns nil values for metadata that another program wrote.
func decodeMetadata(metadata string) (streamTime int64, values map[uint64]int64) {
	text, ours := strings.CutPrefix(metadata, metadataPrefix)
	data, err := base64.RawStdEncoding.DecodeString(text)
	if !ours || err != nil || len(data)%16 != 8 {
		return NoTime, nil
	}
	streamTime, values = int64(binary.BigEndian.Uint64(data)), map[uint64]int64{}
	if streamTime < NoTime || streamTime > TimeMax {
		return NoTime, nil
	}
	for data = data[8:]; len(data) > 0; data = data[16:] {
		values[binary.BigEndian.Uint64(data)] = int64(binary.BigEndian.Uint64(data[8:]))
	}
	return streamTime, values
}
