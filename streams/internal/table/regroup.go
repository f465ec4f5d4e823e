package table

import (
	"bytes"
	"encoding/binary"
	"errors"
	"reflect"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/task"
)

// Delta is a value that leaves a group, a value that enters it, or both.
type Delta[V any] struct{ removed, added Row[V] }

// Regroup sends each change to the groups of its old and its new row, through a repartition topic.
func Regroup[K, V, L, W any](
	in Table[K, V], name string, selectGroup func(K, V) (L, W), codecs flow.Codecs[L, W],
) *flow.Port[flow.Record[L, Delta[W]]] {
	if in.selfJoined {
		in.Port.Node.Builder.Errorf("GroupTableBy: a join of two views of one table repeats updates, " +
			"so the groups would count rows twice; call Materialize on the joined table")
	}
	in.Need(OldRows)
	nullKey, nullValue := flow.NullOf[L](), flow.NullOf[W]()
	member := func(key K, row Row[V]) (group L, selected Row[W]) {
		if row.Present {
			group, selected.Value = selectGroup(key, row.Value)
			selected.Present = !nullKey.Is(group) && !nullValue.Is(selected.Value)
		}
		return group, selected
	}
	open := func(op *task.Operator, emit func(flow.Record[L, Delta[W]])) func(Change[K, V]) {
		oldKeys, newKeys := flow.NewCoder(op, "key", codecs.Key), flow.NewCoder(op, "key", codecs.Key)
		return func(c Change[K, V]) {
			if c.Superseded {
				return
			}
			send := func(group L, d Delta[W]) {
				emit(flow.Record[L, Delta[W]]{Key: group, Value: d, Time: c.New.Time, Headers: c.Headers})
			}
			from, removed := member(c.Key, c.Old)
			to, added := member(c.Key, c.New)
			if removed.Present && added.Present && bytes.Equal(oldKeys.Encode(from), newKeys.Encode(to)) {
				send(to, Delta[W]{removed, added})
				return
			}
			if removed.Present {
				send(from, Delta[W]{removed: removed})
			}
			if added.Present {
				send(to, Delta[W]{added: added})
			}
		}
	}
	deltas := flow.Codecs[L, Delta[W]]{Key: codecs.Key, Value: deltaCodec[W]{codecs.Value}}
	return flow.Repartition(flow.Then(in.Port, "GroupTableBy", open), name, deltas, false)
}

// deltaCodec encodes the removed and then the added value, each as:
//
//	| length + 1, or 0 if absent: u32 | value |
type deltaCodec[V any] struct{ values flow.Codec[V] }

const lengthBytes = 4

// Append implements flow.Codec.
func (c deltaCodec[V]) Append(dst []byte, d Delta[V]) (_ []byte, err error) {
	for _, row := range [...]Row[V]{d.removed, d.added} {
		dst = binary.BigEndian.AppendUint32(dst, 0)
		if start := len(dst); row.Present {
			if dst, err = c.values.Append(dst, row.Value); err != nil {
				return nil, err
			}
			binary.BigEndian.PutUint32(dst[start-lengthBytes:], uint32(len(dst)-start+1))
		}
	}
	return dst, nil
}

// ForInternalData implements flow.Registering.
func (c deltaCodec[V]) ForInternalData(application string) flow.Codec[Delta[V]] {
	return deltaCodec[V]{flow.ForInternalData(c.values, application)}
}

// Decode implements flow.Codec.
func (c deltaCodec[V]) Decode(data []byte) (d Delta[V], err error) {
	const malformed = "malformed table update: only GroupTableBy may write to its internal topic"
	for _, row := range [...]*Row[V]{&d.removed, &d.added} {
		if len(data) < lengthBytes {
			return d, errors.New(malformed)
		}
		length := int64(binary.BigEndian.Uint32(data)) - 1
		if data = data[lengthBytes:]; length > int64(len(data)) {
			return d, errors.New(malformed)
		}
		if length >= 0 {
			if row.Value, err = c.values.Decode(data[:length]); err != nil {
				return d, err
			}
			row.Present, data = true, data[length:]
		}
	}
	if len(data) > 0 {
		return d, errors.New(malformed)
	}
	return d, nil
}

// CodecName implements flow.Named.
func (c deltaCodec[V]) CodecName(key bool) string {
	return "updates of " + flow.CodecName(c.values, key)
}

// JSONType implements flow.Structured.
func (c deltaCodec[V]) JSONType() reflect.Type { return flow.JSONType(c.values) }
