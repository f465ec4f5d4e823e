package table

import (
	"encoding/binary"
	"math"

	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

// history reads and writes the encoded versions of one partition of a versioned table (KIP-889).
//
// The latest rows are in the table's ordinary store, so queries and other steps read them as usual,
// and a table keeps them when it gains or loses its history. A second store has the versions that
// have ended, under their end, which is also the entry's timestamp:
//
//	key:   | key length: uvarint | key | end: 64 |
//	value: | start: 64 | value |, or empty if there was no row just before the end
//
// A version is valid in [start, end). Every deletion has an entry, which ends any older version
// that arrives later. Entries that end before the horizon are never read, and the store sweeps
// them out as it does expired ones.
type history struct {
	op              *task.Operator
	retentionMillis int64
	rows, ended     *store.Store
	from, to        []byte // buffers for keys of ended
	found, value    []byte // buffers for values of ended
}

// horizonKey is the key of the entry whose timestamp is the horizon. It is shorter than the key of
// any version.
const horizonKey = "horizon"

const (
	timeBytes = 8
	// noEnd is the end of the latest version.
	noEnd = math.MaxInt64
)

// version is the state of a key during an interval. Start and data are set only if it is present.
type version struct {
	present    bool
	start, end int64
	data       []byte
}

// outcome is what an update is to its key.
type outcome uint8

const (
	latest outcome = iota
	superseded
	late // it precedes the horizon, and has been dropped
)

func readHistory(op *task.Operator, table *graph.Store) *history {
	return &history{
		op: op, retentionMillis: table.History.Format.Retention,
		rows: op.Store(table), ended: op.Store(table.History),
	}
}

// writeHistory is readHistory for the operator that writes the table. It returns nil unless the
// table is versioned.
func writeHistory(op *task.Operator, table *graph.Store) *history {
	if table.History == nil {
		return nil
	}
	h := readHistory(op, table)
	// No rollback can lower the horizon after a flush.
	op.OnFlush(func() { h.ended.ExpireBefore(h.horizon()) })
	return h
}

// horizon returns the earliest time for which all versions are known. It never decreases, even if
// the retention is raised.
func (h *history) horizon() int64 {
	_, horizon, _ := h.ended.Get([]byte(horizonKey))
	return max(horizon, h.ended.Horizon())
}

// at returns the version at a time. Its data is valid until the next call. Before the horizon,
// only the latest version is known.
func (h *history) at(key []byte, time int64) (v version) {
	v.data, v.start, v.present = h.rows.Get(key)
	v.end = noEnd
	if v.present && v.start <= time {
		h.op.CountOnTime()
		return v
	}
	if time < h.horizon() {
		h.op.CountLate()
		return version{}
	}
	h.op.CountOnTime()
	h.from = appendVersionKey(h.from[:0], key, time+1)
	h.to = appendVersionKey(h.to[:0], key, noEnd)
	h.ended.Range(h.from, h.to, func(_, value []byte, end int64) bool {
		v = version{end: end}
		if len(value) > 0 {
			h.found = append(h.found[:0], value...)
			v.present = true
			v.start = int64(binary.BigEndian.Uint64(h.found))
			v.data = h.found[timeBytes:]
		}
		return false
	})
	if v.present && v.start > time {
		return version{end: v.start}
	}
	return v
}

// add records an update, in which nil data is a deletion. If it is the latest, add only ends its
// predecessor, and the caller writes it to the table's store.
func (h *history) add(key, data []byte, time int64) outcome {
	horizon := h.horizon()
	if time < horizon {
		h.op.CountLate()
		return late
	}
	h.op.CountOnTime()
	// As in Kafka Streams, only the table's own updates advance its horizon, so a stream that is
	// ahead of the table does not make them late.
	observed := h.op.Observed(time, horizon+h.retentionMillis)
	if next := observed - h.retentionMillis; next > horizon {
		h.ended.Put([]byte(horizonKey), nil, next)
	}

	previous := h.at(key, time)
	added := version{present: data != nil, start: time, end: previous.end, data: data}
	previous.end = time
	switch {
	case previous.present && previous.start < time:
		h.put(key, previous)
	case !added.present && !h.has(key, time):
		h.put(key, version{end: time})
	}
	if added.end == noEnd {
		return latest
	}
	h.put(key, added)
	return superseded
}

func (h *history) has(key []byte, end int64) bool {
	h.from = appendVersionKey(h.from[:0], key, end)
	_, _, found := h.ended.Get(h.from)
	return found
}

func (h *history) put(key []byte, v version) {
	h.value = h.value[:0]
	if v.present {
		h.value = binary.BigEndian.AppendUint64(h.value, uint64(v.start))
		h.value = append(h.value, v.data...)
	}
	h.from = appendVersionKey(h.from[:0], key, v.end)
	h.ended.Put(h.from, h.value, v.end)
}

func appendVersionKey(dst, key []byte, end int64) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(key)))
	dst = append(dst, key...)
	return binary.BigEndian.AppendUint64(dst, uint64(end))
}
