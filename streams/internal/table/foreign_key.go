package table

import (
	"odradek/internal/gateway"
	"odradek/internal/manifest"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/foreignkey"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// ForeignKeyJoin joins each left row with the right row that it references. Package foreignkey
// describes the protocol. Both inputs have value codecs.
type ForeignKeyJoin[K, L, F, R, Out any] struct {
	Left       Table[K, L]
	Right      Table[F, R]
	ForeignKey func(K, L) (F, bool)
	Joiner     *Joiner[L, R, Out]
	Result     Storage[K, Out]
}

// message is a record of one of the join's topics.
type message = flow.Record[[]byte, []byte]

// borrowedBytes decodes without copying, for operators that retain nothing.
type borrowedBytes struct{}

func (borrowedBytes) Append(dst, data []byte) ([]byte, error) { return append(dst, data...), nil }
func (borrowedBytes) Decode(data []byte) ([]byte, error)      { return data, nil }

// Build adds the join's operators, its two topics and its subscription store.
func (j *ForeignKeyJoin[K, L, F, R, Out]) Build() Table[K, Out] {
	j.Left.Need(OldRows | Lookups)
	j.Right.Need(Lookups)
	b, name := j.Left.Port.Node.Builder, j.Result.Store.Name
	raw := flow.Codecs[[]byte, []byte]{Key: borrowedBytes{}, Value: borrowedBytes{}}

	leftKey, rightKey := j.Left.Codecs.Format("").Key, j.Right.Codecs.Format("").Key
	subscribed := manifest.Format{Kind: manifest.Subscriptions, Key: rightKey + " and " + leftKey}

	subscribe := b.AddNode("Subscribe", j.Left.Port.Node)
	subscribe.Use(j.Left.Stores...)
	subscribe.Writes = b.AddRepartition(name+"-subscriptions", subscribed)
	j.Left.Port.Connect(subscribe, j.openSubscribe)

	requests := flow.Source(b, subscribe.Writes, raw, nil)
	subscriptions := b.AddStore(graph.Store{Name: name + "-subscriptions", Format: subscribed})
	respond := flow.Join(requests, j.Right.Port, "Respond",
		func(op *task.Operator, _ func(struct{})) (func(message), func(Change[F, R])) {
			r := newResponder(op, j.Right, subscriptions)
			return r.onRequest, r.onChange
		}, subscriptions).Node
	respond.Use(j.Right.Stores...)
	respond.Writes = b.AddRepartition(name+"-responses", manifest.Format{
		Kind: manifest.Responses, Key: leftKey, Value: j.Right.Codecs.Format("").Value})

	out := stored(flow.Source(b, respond.Writes, raw, nil), j.Joiner.Kind, j.Result, j.openResolve)
	out.Port.Node.Use(j.Left.Stores...)
	return out
}

// openSubscribe returns the operator that turns changes of the left table into requests.
func (j *ForeignKeyJoin[K, L, F, R, Out]) openSubscribe(op *task.Operator) func(Change[K, L]) {
	sink, readLeft := op.Sink(), j.openLeft(op)
	primaryKeys := flow.NewCoder(op, "key", j.Left.Codecs.Key)
	previousKey, currentKey := j.openForeignKey(op), j.openForeignKey(op)
	var buffer []byte
	return func(c Change[K, L]) {
		if !c.Old.Present && !c.New.Present {
			return
		}
		request := foreignkey.Request{PrimaryKey: primaryKeys.Encode(c.Key)}
		request.Partition = op.Partition()
		_, request.Hash = readLeft(c.Key)
		send := func(foreignKey []byte, action foreignkey.Action) {
			if request.Action = action; action != 0 {
				buffer = request.Append(buffer[:0])
				sink.Send(flow.PartitionKey(j.Right.Codecs.Key, foreignKey), gateway.Record{
					Key: foreignKey, Value: buffer, Headers: c.Headers, Timestamp: c.New.Time,
				})
			}
		}
		previous, current := previousKey(c.Key, c.Old), currentKey(c.Key, c.New)
		toPrevious, toCurrent := foreignkey.Plan(previous, current, !j.Joiner.IsInner())
		send(previous, toPrevious)
		send(current, toCurrent)
	}
}

// openResolve returns the operator that joins responses with the left table.
func (j *ForeignKeyJoin[K, L, F, R, Out]) openResolve(w *writer[K, Out]) func(message) {
	readLeft, rightValues := j.openLeft(w.op), flow.NewCoder(w.op, "value", j.Right.Codecs.Value)
	return func(m message) {
		response, err := foreignkey.ParseResponse(m.Value)
		if err != nil {
			w.op.Fail(err)
		}
		key := w.keys.Decode(m.Key)
		left, hash := readLeft(key)
		if hash != response.Hash {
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
		w.write(m.Key, Change[K, Out]{Key: key, New: row, Headers: m.Headers})
	}
}

// openLeft returns a function that looks up a left row and hashes it. Requests also take their hash
// from this lookup, not from the change, because a value may encode differently after a round trip
// through a store.
func (j *ForeignKeyJoin[K, L, F, R, Out]) openLeft(
	op *task.Operator,
) func(K) (Row[L], foreignkey.Hash) {
	lookup, values := j.Left.OpenLookup(op), flow.NewCoder(op, "value", j.Left.Codecs.Value)
	return func(key K) (row Row[L], hash foreignkey.Hash) {
		if row = lookup(key); row.Present {
			hash = foreignkey.HashOf(values.Encode(row.Value))
		}
		return row, hash
	}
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

// responder is the operator in the right table's task.
type responder[F, R any] struct {
	op            *task.Operator
	sink          *task.Sink
	lookup        Lookup[F, R]
	keys          *flow.Coder[F]
	values        *flow.Coder[R]
	subscriptions foreignkey.Subscriptions
	buffer        []byte
}

func newResponder[F, R any](
	op *task.Operator, right Table[F, R], subscriptions *graph.Store,
) *responder[F, R] {
	r := &responder[F, R]{op: op, sink: op.Sink(), lookup: right.OpenLookup(op)}
	r.keys, r.values = right.Codecs.Coders(op)
	r.subscriptions.Store = op.Store(subscriptions)
	return r
}

func (r *responder[F, R]) onRequest(m message) {
	request, err := foreignkey.ParseRequest(m.Value)
	if err != nil {
		r.op.Fail(err)
	}
	r.subscriptions.Apply(m.Key, request, m.Time)
	if request.Action&foreignkey.Respond == 0 {
		return
	}
	var row Row[R]
	if !m.NullKey {
		row = r.lookup(r.keys.Decode(m.Key))
	}
	found := row.Present && request.Action&foreignkey.Subscribe != 0
	r.send(foreignkey.Response{
		Subscriber: request.Subscriber, Quiet: request.Action&foreignkey.Quiet != 0,
		Found: found, Value: r.values.EncodeNullable(row.Value, !found),
	}, gateway.Record{Key: request.PrimaryKey, Headers: m.Headers, Timestamp: row.latest(m.Time)})
}

func (r *responder[F, R]) onChange(c Change[F, R]) {
	value := r.values.EncodeNullable(c.New.Value, !c.New.Present)
	err := r.subscriptions.Each(r.keys.Encode(c.Key), func(key []byte, s foreignkey.Subscriber) {
		r.send(foreignkey.Response{Subscriber: s, Found: c.New.Present, Value: value},
			gateway.Record{Key: key, Headers: c.Headers, Timestamp: c.New.Time})
	})
	if err != nil {
		r.op.Fail(err)
	}
}

func (r *responder[F, R]) send(response foreignkey.Response, record gateway.Record) {
	r.buffer = response.Append(r.buffer[:0])
	record.Value = r.buffer
	r.sink.SendTo(response.Partition, record)
}
