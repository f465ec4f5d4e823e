package task

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"strings"

	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
)

// Every committed offset of a task carries metadataPrefix and the base64 of big-endian fields:
//
//	| stream time: 64 | name hash: 64 | value: 64 | name hash: 64 | value: 64 | ...
//
// Variables are identified by name, so that they survive edits of the topology. The task's own
// values, lead.earliest and the horizons of stores, follow those of operators if they are positive.
const metadataPrefix = "odradek1:"

// durableVariablesMax keeps the metadata within a broker's default limit of 4,096 bytes.
const durableVariablesMax = 190

// ownValuesMargin is the room, in values, that the task's own values leave for the engine's other
// suffixes. Those that do not fit are omitted, since a commit must not fail because of them.
const ownValuesMargin = 16

// aheadName names the value of lead.earliest.
const aheadName = "earliest time ahead"

// horizonName names the horizon of a store. A renamed store keeps its changelog.
func horizonName(s *graph.Store) string { return "horizon of " + s.Changelog }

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
	stores := t.config.Graph.Subtopologies[t.config.Subtopology].Stores
	room := durableVariablesMax - len(stores) // the engine appends a value for each store
	add := func(id uint64, value int64) {
		data = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(data, id), uint64(value))
		room--
	}
	for _, v := range t.variables {
		if v.durable {
			add(v.id, *v.value)
		}
	}
	if earliest := t.timing.lead.earliest; earliest > 0 && room > ownValuesMargin {
		add(variableID(aheadName), earliest)
	}
	for _, s := range stores {
		if horizon := t.config.Store(s).Horizon(); horizon > 0 && room > ownValuesMargin {
			add(variableID(horizonName(s)), horizon)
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
	t.timing.lead.earliest = values[variableID(aheadName)]
	t.variables = append(t.variables, variable{value: &t.timing.lead.earliest})
	for _, s := range t.config.Graph.Subtopologies[t.config.Subtopology].Stores {
		horizon := cmp.Or(values[variableID(horizonName(s))], store.NoHorizon)
		t.config.Store(s).Resume(horizon, func() { t.counters.Expired++ })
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
