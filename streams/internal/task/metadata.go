package task

import (
	"encoding/base64"
	"encoding/binary"
	"hash/fnv"
	"strings"

	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
)

// Every committed offset of a task carries metadataPrefix and the base64 of big-endian fields:
//
//	| stream time: 64 | name hash: 64 | value: 64 | name hash: 64 | value: 64 | ...
//
// Values are identified by name, so that they survive edits of the topology. The task's own values,
// the horizons of stores and lead.earliest, are present only if they are positive.
//
// Stream time is committed because the offsets alone do not determine it, and a restarted task must
// fire the same timers and expire the same entries.
const metadataPrefix = "odradek1:"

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

type namedValue struct {
	id    uint64
	value int64
}

// encodeMetadata omits nothing. If a broker finds the result too large, the application stops.
func (t *Task) encodeMetadata() string {
	stores := t.config.Graph.Subtopologies[t.config.Subtopology].Stores
	var values []namedValue
	add := func(id uint64, value int64) { values = append(values, namedValue{id, value}) }
	for _, s := range stores {
		if horizon := t.config.Store(s).Horizon(); horizon > 0 {
			add(variableID(horizonName(s)), horizon)
		}
	}
	if earliest := t.timing.lead.earliest; earliest > 0 {
		add(variableID(aheadName), earliest)
	}
	for _, v := range t.variables {
		if v.durable {
			add(v.id, *v.value)
		}
	}
	data := binary.BigEndian.AppendUint64(nil, uint64(t.streamTime))
	if len(values)+len(stores) > plainValuesMax {
		data = append(data, pack(values)...)
	} else {
		for _, v := range values {
			data = binary.BigEndian.AppendUint64(data, v.id)
			data = binary.BigEndian.AppendUint64(data, uint64(v.value))
		}
	}
	return metadataPrefix + base64.RawStdEncoding.EncodeToString(data)
}

// storedValues has values by their IDs or folded IDs.
type storedValues map[uint64]int64

func (s storedValues) get(id uint64, absent int64) int64 {
	for _, key := range []uint64{id, uint64(folded(id))} {
		if value, found := s[key]; found {
			return value
		}
	}
	return absent
}

// restoreMetadata restores stream time and the durable variables from the committed metadata with
// the highest stream time. The inputs' metadata differs only if an input is new, a tool has reset
// its offset, or a non-transactional commit was partial.
func (t *Task) restoreMetadata() {
	var values storedValues
	for _, offset := range t.config.Offsets {
		if in := t.Input(offset.Topic); in == nil || in.Partition != offset.Partition {
			continue
		}
		if streamTime, v := decodeMetadata(offset.Metadata); v != nil && streamTime >= t.streamTime {
			t.streamTime, values = streamTime, v
		}
	}
	t.timing.lead.earliest = values.get(variableID(aheadName), 0)
	t.variables = append(t.variables, variable{value: &t.timing.lead.earliest})
	for _, s := range t.config.Graph.Subtopologies[t.config.Subtopology].Stores {
		horizon := values.get(variableID(horizonName(s)), store.NoHorizon)
		t.config.Store(s).Resume(t.streamTime, horizon, func() { t.counters.Expired++ })
	}
	for _, v := range t.variables {
		if v.durable {
			*v.value = values.get(v.id, *v.value)
		}
	}
}

// decodeMetadata returns nil values for metadata that another program wrote.
func decodeMetadata(metadata string) (streamTime int64, values storedValues) {
	text, ours := strings.CutPrefix(metadata, metadataPrefix)
	data, err := base64.RawStdEncoding.DecodeString(text)
	if !ours || err != nil || len(data)%valueBytes != 8 {
		return NoTime, nil
	}
	streamTime, values = int64(binary.BigEndian.Uint64(data)), storedValues{}
	if streamTime < NoTime || streamTime > TimeMax {
		return NoTime, nil
	}
	data = data[8:]
	if len(data) > 0 && binary.BigEndian.Uint64(data) == packedID {
		return streamTime, unpack(data)
	}
	for ; len(data) > 0; data = data[valueBytes:] {
		values[binary.BigEndian.Uint64(data)] = int64(binary.BigEndian.Uint64(data[8:]))
	}
	return streamTime, values
}
