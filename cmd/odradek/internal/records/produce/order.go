package produce

import (
	"bytes"

	"odradek/internal/schema"
	"odradek/internal/schema/protobuf"
)

const orderFlag = "oneof-fields-last"

// fieldOrder is the order of the fields of Protobuf keys. Its zero value writes them by number.
type fieldOrder struct {
	oneofsLast, unchosen bool
	// matters is set once a key would have had other bytes if the user had chosen.
	matters bool
}

func (o *fieldOrder) encode(dst []byte, m schema.Message, document []byte) ([]byte, error) {
	var inGoOrder *protobuf.Message
	compare := o.unchosen && !o.matters
	if message, ok := m.(*protobuf.Message); ok && (o.oneofsLast || compare) {
		inGoOrder = message.InGoOrder()
	}
	if inGoOrder == nil {
		return m.Encode(dst, document)
	}
	other, err := inGoOrder.Encode(bytes.Clone(dst), document)
	if err != nil || o.oneofsLast {
		return other, err
	}
	encoded, err := m.Encode(dst, document)
	o.matters = !bytes.Equal(encoded, other)
	return encoded, err
}
