package serde

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"odradek/schema"
	"odradek/schema/protobuf"
)

// ErrKeyOrder is wrapped by the error for a key whose order the user must choose.
var ErrKeyOrder = errors.New("the order of the fields in the topic's keys is unknown")

// KeyEncoder gives keys the bytes of the equal keys in one topic. Go's Protobuf library writes the
// members of a oneof last, while other languages write fields by number. With the wrong order, a
// key selects another partition, and a tombstone deletes nothing. It is not safe for concurrent
// use.
type KeyEncoder struct {
	// Search passes the topic's newest keys to wanted. It is called at the first key of each schema
	// whose bytes depend on the order, and must fail if it cannot rule out that a key is wanted.
	Search func(ctx context.Context, wanted func(key []byte) bool) (found bool, err error)
	// If Chosen is set, OneofsLast selects the order instead of the topic.
	Chosen, OneofsLast bool
	// HasBegun is set once a topic without an order has got that by number.
	HasBegun bool

	adopted map[[2]string]bool // OneofsLast by prefix and message
}

// Append appends the payload for a JSON document to the prefix of its schema, which can be empty.
func (e *KeyEncoder) Append(
	ctx context.Context, prefix []byte, m schema.Message, document []byte,
) ([]byte, error) {
	message, isProtobuf := m.(*protobuf.Message)
	if !isProtobuf {
		return m.Encode(prefix, document)
	}
	kind := [2]string{string(prefix), m.Name()}
	oneofsLast, known := e.adopted[kind]
	if e.Chosen {
		oneofsLast = e.OneofsLast
		known = true
	}
	inGoOrder := message.InGoOrder()
	if inGoOrder == nil || (known && !oneofsLast) {
		return m.Encode(prefix, document)
	}
	goKey, err := inGoOrder.Encode(bytes.Clone(prefix), document)
	if known || err != nil {
		return goKey, err
	}
	sorted, err := m.Encode(bytes.Clone(prefix), document)
	if err != nil || bytes.Equal(sorted, goKey) {
		return sorted, err
	}
	oneofsLast, err = e.find(ctx, prefix, inGoOrder)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKeyOrder, err)
	}
	if e.adopted == nil {
		e.adopted = map[[2]string]bool{}
	}
	e.adopted[kind] = oneofsLast
	return e.Append(ctx, prefix, m, document)
}

// find returns the topic's order. That is by number if no key of the topic has depended on it.
func (e *KeyEncoder) find(ctx context.Context, prefix []byte, m *protobuf.Message) (bool, error) {
	var order protobuf.KeyOrder
	found, err := e.Search(ctx, func(key []byte) bool {
		payload, ok := bytes.CutPrefix(key, prefix)
		return ok && order.Add(m, payload)
	})
	if err != nil {
		return false, err
	}
	e.HasBegun = e.HasBegun || !found
	return order.OneofsLast()
}
