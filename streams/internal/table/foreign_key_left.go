package table

import (
	"bytes"

	"odradek/client/gateway"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/task"
)

// requester sends the requests of the left table's task.
type requester[K, L any] struct {
	partition   int32
	sink        *task.Sink
	leftJoin    bool
	lookup      Lookup[K, L]
	keys        *flow.Coder[K]
	values      *flow.Coder[L]
	rightCodec  any
	previousKey func(K, Row[L]) []byte
	currentKey  func(K, Row[L]) []byte
	buffer      []byte
}

func (j *ForeignKeyJoin[K, L, F, R, Out]) newRequester(op *task.Operator) *requester[K, L] {
	r := &requester[K, L]{
		partition: op.Partition(), sink: op.Sink(), leftJoin: !j.Joiner.IsInner(),
		lookup: j.Left.OpenLookup(op), rightCodec: j.Right.Codecs.Key,
		previousKey: j.openForeignKey(op), currentKey: j.openForeignKey(op),
	}
	r.keys, r.values = j.Left.Codecs.Coders(op)
	return r
}

// openForeignKey returns a function that encodes a row's foreign key, or returns nil.
func (j *ForeignKeyJoin[K, L, F, R, Out]) openForeignKey(op *task.Operator) func(K, Row[L]) []byte {
	keys, null := flow.NewCoder(op, "foreign key", j.Right.Codecs.Key), flow.NullOf[F]()
	return func(key K, row Row[L]) []byte {
		if !row.Present {
			return nil
		}
		foreignKey, ok := j.ForeignKey(key, row.Value)
		return keys.EncodeNullable(foreignKey, !ok || null.Is(foreignKey))
	}
}

// onChange turns a change of the left table into requests.
func (r *requester[K, L]) onChange(c Change[K, L]) {
	if c.Superseded || (!c.Old.Present && !c.New.Present) {
		return
	}
	row, hash := r.read(c.Key)
	cause := message{Key: r.keys.Encode(c.Key), Headers: c.Headers, Time: c.New.Time}
	previous, current := r.previousKey(c.Key, c.Old), r.currentKey(c.Key, c.New)
	toPrevious, toCurrent := planRequests(previous, current, r.leftJoin)
	r.send(previous, toPrevious, hash, cause)
	r.send(current, toCurrent, hash, cause)
	if row.Present && row.Time > cause.Time { // the response will seem to be superseded
		r.confirm(current, hash, cause)
	}
}

// read looks up a left row and hashes it. Requests also take their hash from this lookup, not from
// the change, because a value may encode differently after a round trip through a store.
func (r *requester[K, L]) read(key K) (row Row[L], hash valueHash) {
	if row = r.lookup(key); row.Present {
		hash = valueHashOf(r.values.Encode(row.Value))
	}
	return row, hash
}

// confirm requests the right row again, and then renews the subscription with the row's hash.
func (r *requester[K, L]) confirm(foreignKey []byte, hash valueHash, cause message) {
	_, action := planRequests(nil, foreignKey, r.leftJoin)
	r.send(foreignKey, action, confirmationOf(foreignKey), cause)
	r.send(foreignKey, action&actionSubscribe, hash, cause)
}

// send sends a request with the primary key, headers and time of cause, unless action is zero.
func (r *requester[K, L]) send(
	foreignKey []byte, action foreignAction, hash valueHash, cause message,
) {
	if action == 0 {
		return
	}
	r.buffer = foreignRequest{
		foreignSubscriber: foreignSubscriber{Partition: r.partition, Hash: hash},
		Action:            action, PrimaryKey: cause.Key,
	}.Append(r.buffer[:0])
	r.sink.Send(flow.PartitionKey(r.rightCodec, foreignKey), gateway.Record{
		Key: foreignKey, Value: r.buffer, Headers: cause.Headers, Timestamp: cause.Time,
	})
}

// accept returns the left row and reports whether a response applies to it. If that is uncertain,
// it requests a confirmation.
func (r *requester[K, L]) accept(key K, response foreignResponse, m message) (Row[L], bool) {
	row, hash := r.read(key)
	foreignKey := r.currentKey(key, row)
	switch {
	case hash == response.Hash && response.MayMatch(foreignKey):
		return row, true
	case !row.Present: // a deletion has its own response, and an expiry emits nothing
	case response.Hash.IsConfirmation():
		return row, response.Hash == confirmationOf(foreignKey)
	case response.IsImmediate() && row.Time > m.Time: // superseded by the request of a later change
	default:
		r.confirm(foreignKey, hash, m)
	}
	return row, false
}

// openResolve returns the operator that joins responses with the left table. It sends its requests
// through the operator subscribe.
func (j *ForeignKeyJoin[K, L, F, R, Out]) openResolve(
	w *writer[K, Out], subscribe *task.Operator,
) func(message) {
	requester := j.newRequester(subscribe)
	rightValues := flow.NewCoder(w.op, "value", j.Right.Codecs.Value)
	return func(m message) {
		response, err := parseForeignResponse(m.Value)
		if err != nil {
			w.op.Fail(err)
		}
		key := w.keys.Decode(m.Key)
		left, applies := requester.accept(key, response, m)
		if !applies {
			return
		}
		right := Row[R]{Present: response.Found}
		if response.Found {
			right.Value = rightValues.Decode(response.Value)
		} else if response.Quiet && !w.read(m.Key).Present {
			return
		}
		row := j.Joiner.join(left, right, 0)
		row.Time = m.Time
		if !response.Hash.IsConfirmation() || !w.holds(m.Key, row) {
			w.write(m.Key, Change[K, Out]{Key: key, New: row, Headers: m.Headers})
		}
	}
}

// holds reports whether the store has the row already. With a codec whose encoding varies, it may
// report false for an equal row, which only repeats an update.
func (r *reader[K, V]) holds(encodedKey []byte, row Row[V]) bool {
	data, _, found := r.store.Get(encodedKey)
	return found == row.Present && (!found || bytes.Equal(data, r.values.Encode(row.Value)))
}
