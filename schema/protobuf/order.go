package protobuf

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// Go's library writes extensions first and the members of oneofs last. Other languages write fields
// in the order of their numbers, and a key needs their bytes to have their partition.

// marshal appends a message with sorted fields and map keys.
func (t *types) marshal(dst []byte, m proto.Message) ([]byte, error) {
	out, err := deterministic.MarshalAppend(dst, m)
	if err != nil {
		return nil, plain(err)
	}
	if !t.goOrder {
		sortPayload(m.ProtoReflect().Descriptor(), out[len(dst):], t)
	}
	return out, nil
}

// InGoOrder returns a message that writes fields as Go's library does, or nil if m does so too.
func (m *Message) InGoOrder() *Message {
	isClosed := !m.types.hasAny && len(m.types.extensions) == 0
	if isClosed && !NeedsSort(m.descriptor) {
		return nil
	}
	types := *m.types
	types.goOrder = true
	return &Message{m.descriptor, &types}
}

// KeyOrder collects the orders of fields that the keys of a topic have.
type KeyOrder struct{ hasGoOrder, hasSorted bool }

// Add reports whether a payload has one order and not the other. m must come from InGoOrder.
func (k *KeyOrder) Add(m *Message, payload []byte) bool {
	goOrder, err := m.Canonical(payload)
	if err != nil {
		return false
	}
	sorted := bytes.Clone(goOrder)
	SortFields(m.descriptor, sorted)
	isGoOrder := bytes.Equal(payload, goOrder)
	isSorted := bytes.Equal(payload, sorted)
	if isGoOrder == isSorted {
		return false
	}
	k.hasGoOrder = k.hasGoOrder || isGoOrder
	k.hasSorted = k.hasSorted || isSorted
	return true
}

// OneofsLast reports whether the topic has Go's order. It fails if the topic has the other too.
func (k *KeyOrder) OneofsLast() (bool, error) {
	if k.hasGoOrder && k.hasSorted {
		return false, errors.New("the topic has both")
	}
	return k.hasGoOrder, nil
}

// SortFields sorts the fields of a payload by number, in place and at every depth. It leaves a
// malformed message as it is.
func SortFields(d protoreflect.MessageDescriptor, payload []byte) {
	sortPayload(d, payload, protoregistry.GlobalTypes)
}

// span is the encoding of one field in a payload.
type span struct {
	number     protowire.Number
	start, end int
}

func sortPayload(
	d protoreflect.MessageDescriptor, payload []byte, extensions protoregistry.ExtensionTypeResolver,
) {
	spans := make([]span, 0, 16)
	for start := 0; start < len(payload); {
		number, wire, size := protowire.ConsumeField(payload[start:])
		if size < 0 {
			return
		}
		if wire == protowire.BytesType || wire == protowire.StartGroupType {
			f := findField(d, number, extensions)
			if f != nil && f.Message() != nil {
				sortPayload(f.Message(), fieldContent(payload[start:]), extensions)
			}
		}
		spans = append(spans, span{number, start, start + size})
		start += size
	}
	byNumber := func(a, b span) int { return cmp.Compare(a.number, b.number) }
	if slices.IsSortedFunc(spans, byNumber) {
		return
	}
	slices.SortStableFunc(spans, byNumber)
	sorted := make([]byte, 0, 256)
	for _, s := range spans {
		sorted = append(sorted, payload[s.start:s.end]...)
	}
	copy(payload, sorted)
}

// fieldContent returns the content of the valid group or length-delimited field at the start of b.
func fieldContent(b []byte) (content []byte) {
	number, wire, n := protowire.ConsumeTag(b)
	if wire == protowire.StartGroupType {
		content, _ = protowire.ConsumeGroup(number, b[n:])
	} else {
		content, _ = protowire.ConsumeBytes(b[n:])
	}
	return content
}

// CompareGoOrder compares two fields of a message by the order in which Go's library writes them.
func CompareGoOrder(a, b protoreflect.FieldDescriptor) int {
	rank := func(f protoreflect.FieldDescriptor) int {
		if o := Oneof(f); o != nil {
			return o.Index()
		}
		return -1
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Number(), b.Number()))
}

// NeedsSort reports whether SortFields can change what Go's library writes for a message.
func NeedsSort(root protoreflect.MessageDescriptor) bool {
	queue := []protoreflect.MessageDescriptor{root}
	seen := map[protoreflect.MessageDescriptor]bool{root: true, nil: true}
	for i := 0; i < len(queue); i++ {
		if protoregistry.GlobalTypes.NumExtensionsByMessage(queue[i].FullName()) > 0 {
			return true
		}
		var fields []protoreflect.FieldDescriptor
		for _, f := range each(queue[i].Fields()) {
			fields = append(fields, f)
			if !seen[f.Message()] {
				seen[f.Message()] = true
				queue = append(queue, f.Message())
			}
		}
		slices.SortFunc(fields, CompareGoOrder)
		for j := 1; j < len(fields); j++ {
			if fields[j].Number() < fields[j-1].Number() {
				return true
			}
		}
	}
	return false
}
