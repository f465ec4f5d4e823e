package table

import (
	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// ForeignKeyJoin joins each left row with the right row that it references (KIP-213). Both inputs
// have value codecs.
//
// The two rows usually belong to different tasks, which communicate through two repartition topics:
//
//	left task  --- foreignRequest, keyed by the foreign key ---> right task (subscriptionIndex)
//	left task <--- foreignResponse, keyed by the primary key --- right task
//
// Responses from different right tasks arrive in any order. Each response therefore carries the
// valueHash of the left value that caused it, and applies if the row still has that hash. A view's
// codec may omit the foreign key, so the row must also match the response's digest of that key.
//
// Another hash does not prove that the row has changed: its type, its codec or the function of a
// view may have. The left task then requests a confirmation from the row's current foreign key. The
// confirmation's hash identifies only that key, and its response applies while the row references
// the key. The results converge, because all responses for one foreign key come from one task, in
// order, and because every change of a left row gets a response of its own.
//
// The subscription is then renewed with the hash of the value, because the response to a
// confirmation is dropped if it leaves the result unchanged.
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

	leftKey := flow.CodecName(j.Left.Codecs.Key, true)
	rightKey := flow.CodecName(j.Right.Codecs.Key, true)
	subscribed := manifest.Format{Kind: manifest.Subscriptions, Key: rightKey + " and " + leftKey}

	subscribe := b.AddNode("Subscribe", j.Left.Port.Node)
	subscribe.Use(j.Left.Stores...)
	subscribe.Writes = b.AddRepartition(name+"-subscriptions", subscribed)
	j.Left.Port.Connect(subscribe, func(op *task.Operator) func(Change[K, L]) {
		return j.newRequester(op).onChange
	})

	requests := flow.Source(b, subscribe.Writes, raw, nil)
	subscriptions := b.AddStore(graph.Store{Name: name + "-subscriptions", Format: subscribed})
	// Responses return to the partition of their request, so the left table may be placed in any way.
	requests, changes := flow.Copartitioned(
		flow.Keyed[F, message]{Port: requests, Codec: j.Right.Codecs.Key}, Keyed(j.Right))
	respond := flow.Join(requests, changes, "Respond",
		func(op *task.Operator, _ func(struct{})) (func(message), func(Change[F, R])) {
			r := newResponder(op, j.Right, subscriptions)
			return r.onRequest, r.onChange
		}, subscriptions).Node
	respond.Use(j.Right.Stores...)
	respond.Writes = b.AddRepartition(name+"-responses", manifest.Format{
		Kind: manifest.Responses, Key: leftKey, Value: flow.CodecName(j.Right.Codecs.Value, false)})

	out := stored(flow.Source(b, respond.Writes, raw, nil), j.Joiner.Kind, j.Result,
		func(w *writer[K, Out]) func(message) { return j.openResolve(w, w.op.For(subscribe)) })
	out.Port.Node.Use(j.Left.Stores...)
	subscribe.Converges = true
	respond.Converges = true
	return Converging(out)
}

// responder is the operator in the right table's task.
type responder[F, R any] struct {
	op            *task.Operator
	sink          *task.Sink
	lookup        Lookup[F, R]
	keys          *flow.Coder[F]
	values        *flow.Coder[R]
	subscriptions subscriptionIndex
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
	request, err := parseForeignRequest(m.Value)
	if err != nil {
		r.op.Fail(err)
	}
	r.subscriptions.Apply(m.Key, request, m.Time)
	if request.Action&actionRespond == 0 {
		return
	}
	var row Row[R]
	if !m.NullKey {
		row = r.lookup(r.keys.Decode(m.Key))
	}
	found := row.Present && request.Action&actionSubscribe != 0
	response := foreignResponse{
		foreignSubscriber: request.foreignSubscriber, Quiet: request.Action&actionQuiet != 0,
		Found: found, Value: r.values.EncodeNullable(row.Value, !found),
	}
	foreignKey := m.Key
	if request.Action&actionSubscribe == 0 {
		foreignKey = nil
	}
	r.send(request.Partition, response.Marked(foreignKey, true),
		gateway.Record{Key: request.PrimaryKey, Headers: m.Headers, Timestamp: row.latest(m.Time)})
}

func (r *responder[F, R]) onChange(c Change[F, R]) {
	if c.Superseded {
		return
	}
	value := r.values.EncodeNullable(c.New.Value, !c.New.Present)
	foreignKey := r.keys.Encode(c.Key)
	err := r.subscriptions.Each(foreignKey, func(key []byte, s foreignSubscriber) {
		response := foreignResponse{foreignSubscriber: s, Found: c.New.Present, Value: value}
		r.send(s.Partition, response.Marked(foreignKey, false),
			gateway.Record{Key: key, Headers: c.Headers, Timestamp: c.New.Time})
	})
	if err != nil {
		r.op.Fail(err)
	}
}

func (r *responder[F, R]) send(to int32, response foreignResponse, record gateway.Record) {
	r.buffer = response.Append(r.buffer[:0])
	record.Value = r.buffer
	r.sink.SendTo(to, record)
}
