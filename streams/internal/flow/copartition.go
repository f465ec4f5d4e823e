package flow

import (
	"fmt"
	"slices"
	"strings"

	"odradek/client/manifest"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/task"
)

// Keyed is an input of a step that needs equal keys of all its inputs in the same task.
type Keyed[K, T any] struct {
	Port *Port[T]
	// Codec is the codec with which the keys are expected to have been partitioned.
	Codec Codec[K]
	// Key returns an item's key. It is nil for the requests of a foreign-key join, which the library
	// has partitioned with Codec.
	Key func(T) (key K, null bool)
	// Stores lists the stores that hold the input's earlier keys.
	Stores []*graph.Store
}

// KeyedRecords returns a stream as a Keyed.
func KeyedRecords[K, V any](in *Port[Record[K, V]], codec Codec[K]) Keyed[K, Record[K, V]] {
	key := func(r Record[K, V]) (K, bool) { return r.Key, r.NullKey }
	return Keyed[K, Record[K, V]]{Port: in, Codec: codec, Key: key}
}

// Copartitioned returns the ports to which a join connects, so that its keys are checked. The type
// placement describes the check.
func Copartitioned[K, L, R any](left Keyed[K, L], right Keyed[K, R]) (*Port[L], *Port[R]) {
	return checked(left, right.Port.Node, leftRole), checked(right, right.Port.Node, rightRole)
}

// LookingUp is Copartitioned for a join that reads its right input only through lookups.
func LookingUp[K, L, R any](left Keyed[K, L], right Keyed[K, R]) *Port[L] {
	lefts, rights := Copartitioned(left, right)
	connect := func(join *graph.Node, open func(*task.Operator) func(L)) {
		lefts.Connect(join, open)
		rights.Connect(join, func(*task.Operator) func(R) { return func(R) {} })
	}
	return &Port[L]{Node: lefts.Node, redirect: connect}
}

// Sharing returns the port to which a processor connects, so that its keys are checked against
// those of the other topics that feed its stores. Keys of different Go types are not compared.
func Sharing[K, V any](
	in *Port[Record[K, V]], codec Codec[K], stores []*graph.Store,
) *Port[Record[K, V]] {
	for _, s := range stores {
		keyed := KeyedRecords(in, codec)
		in = intercept(in, func(op *task.Operator, consume func(Record[K, V])) func(Record[K, V]) {
			if len(op.Node(keyed.Port.Node).Builder.Feeders(s)) < 2 {
				return consume
			}
			return openChecked(keyed, op, s, processorRole, consume)
		})
	}
	return in
}

func checked[K, T any](k Keyed[K, T], right *graph.Node, role string) *Port[T] {
	return intercept(k.Port, func(op *task.Operator, consume func(T)) func(T) {
		return openChecked(k, op, joinGroup{op.Declared(), right}, role, consume)
	})
}

// joinGroup identifies a join by its step and its right input, since a processor can have several.
type joinGroup struct{ step, right *graph.Node }

// The roles of an input. They are part of the names of durable variables.
const (
	leftRole      = "left"
	rightRole     = "right"
	processorRole = "processor"
	lookupRole    = "lookup" // the keys that a processor has not found in a table
)

// placementKey identifies a placement among the values that a task's operators share.
type placementKey[K any] struct{ group any }

// durableSourcesMax is the number of sources above which a task does not persist its evidence,
// which would exhaust the offset metadata.
const durableSourcesMax = 16

// openChecked adds an input to the placement of its group, and returns consume with the check.
func openChecked[K, T any](
	k Keyed[K, T], op *task.Operator, group any, role string, consume func(T),
) func(T) {
	node := op.Node(k.Port.Node)
	origins := node.Origins()
	sole := len(origins) == 1
	keys := inputKeys[K]{codec: k.Codec, stores: k.Stores, requests: k.Key == nil}
	if role == processorRole && mergesTopics(node) {
		keys.merged = node
	}
	p, inputs := keys.place(op, origins, group, role)
	if p == nil {
		return consume
	}
	stores := keys.stores
	shared, isShared := group.(*graph.Store)
	if isShared {
		stores = []*graph.Store{shared}
	} else if keys.merged != nil {
		stores = op.Stores()[:1]
	}
	if keys.merged != nil {
		p.witness.watchRows(inputs, stores[0], isShared)
	}
	p.witness.watch(inputs, stores)
	return func(item T) {
		in := inputs[0]
		if !sole {
			in = currentInput(op, inputs)
		}
		switch {
		case in == nil:
		case k.Key == nil:
			if !p.settled(in) {
				p.observeRequest(in)
			}
		case !p.settled(in) || p.witness.wants(in.list, p.rawKey(in)):
			if key, null := k.Key(item); !null {
				p.observe(in, key)
			}
		}
		consume(item)
	}
}

// inputKeys is the part of a Keyed that does not depend on the type of its items.
type inputKeys[K any] struct {
	codec    Codec[K]
	stores   []*graph.Store
	requests bool        // the items are the requests of a foreign-key join
	merged   *graph.Node // see placedInput
}

// place adds the origins to the placement of a group. It returns nil if there is nothing to check.
func (k *inputKeys[K]) place(
	op *task.Operator, origins []graph.Origin, group any, role string,
) (*placement[K], []*placedInput[K]) {
	count := op.PartitionCount(origins[0].Topic.Name)
	if slices.ContainsFunc(origins, isAssumed) {
		origins, k.stores = slices.DeleteFunc(origins, isAssumed), nil
	}
	if count < 2 || k.codec == nil || len(origins) == 0 {
		return nil, nil
	}
	p := task.Shared(op, placementKey[K]{group}, func() *placement[K] {
		p := &placement[K]{op: op, partition: op.Partition(), count: count}
		p.witness = &witness[K]{placement: p}
		op.AddWitness(p.witness)
		return p
	})
	var inputs []*placedInput[K]
	for _, origin := range origins {
		inputs = append(inputs, k.newInput(op, origin, role, count))
	}
	// Stored keys have no origin. They are attributed to one that can have misplaced them.
	uncertain := slices.IndexFunc(inputs, func(in *placedInput[K]) bool { return !in.certain })
	inputs[max(uncertain, 0)].stores = openStores[K](op, k.stores)
	p.inputs = append(p.inputs, inputs...)
	return p, inputs
}

func isAssumed(o graph.Origin) bool { return o.Assumed }

func (k *inputKeys[K]) newInput(
	op *task.Operator, origin graph.Origin, role string, count int32,
) *placedInput[K] {
	name := CodecName(k.codec, true)
	in := &placedInput[K]{
		Origin: origin, role: role, codec: k.codec, codecName: name, keysMin: keysToEstablish(count),
		json: strings.Contains(name, "JSON "), certain: k.requests || repartitionedWith(origin, name),
		merged: k.merged, spelled: spellingsOf(k.codec),
	}
	var ruledOut int64
	if in.certain {
		in.keysMin, ruledOut = 1, int64(allPartitioners&^murmur2)
	}
	if op.SourceCount() > durableSourcesMax {
		in.evidence = (*evidence)(op.Volatile(ruledOut))
		return in
	}
	// The name omits the step, so that a chain of joins needs few variables. It has the topics' IDs,
	// so that the evidence ends with a recreated input or a discarded store.
	id := fmt.Sprintln("placement", role, origin.Topic.Name, count, origin.Processed, name)
	for _, t := range origin.Placed {
		id += fmt.Sprint(op.TopicID(t.Name))
	}
	for _, s := range k.stores {
		id += fmt.Sprint(op.TopicID(s.Changelog))
	}
	in.evidence = (*evidence)(op.Durable(id, ruledOut))
	return in
}

// openStores opens those of the stores that have keys of type K.
func openStores[K any](op *task.Operator, specs []*graph.Store) (stores []keyStore[K]) {
	for _, spec := range specs {
		if schema, ok := spec.Schema.(KeySchema[K]); ok {
			stores = append(stores, keyStore[K]{op.Store(spec), schema})
		}
	}
	return stores
}

// repartitionedWith reports whether the library has placed all keys, with the named codec.
func repartitionedWith(origin graph.Origin, codecName string) bool {
	return !origin.Processed && !slices.ContainsFunc(origin.Placed, func(t *graph.Topic) bool {
		return t.Format.Kind != manifest.Records || t.Format.Key != codecName
	})
}

// currentInput returns the input from which the current item comes, or nil if that is unknown.
func currentInput[K any](op *task.Operator, inputs []*placedInput[K]) *placedInput[K] {
	for _, in := range inputs {
		if in.Topic.Name == op.Step().Topic {
			return in
		}
	}
	return nil
}
