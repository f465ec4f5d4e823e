package confluent

import (
	"bytes"
	"fmt"

	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema"
	"odradek/schema/protobuf"
)

// protoKeyCodec writes the fields of keys in the order that their topic has. It searches the topic
// at the first key whose bytes depend on the order.
type protoKeyCodec struct {
	*protoCodec
	goOrder mapping.Codec
	topic   string
	search  mapping.Search
}

// ForKeys implements mapping.Numbered.
func (f protoFormat) ForKeys(
	compiled mapping.Codec, topic string, search mapping.Search,
) mapping.Codec {
	c := compiled.(*protoCodec)
	if f.orderChosen || !protobuf.NeedsSort(c.message.Descriptor()) {
		return c
	}
	f.oneofsLast = true
	goOrder, _ := f.Compile(c.message) // it has compiled before
	return &protoKeyCodec{protoCodec: c, goOrder: goOrder, topic: topic, search: search}
}

// Append implements mapping.Codec.
func (k *protoKeyCodec) Append(dst []byte, v any) ([]byte, error) {
	oneofsLast, known := k.adopted[k.topic]
	if oneofsLast {
		return k.goOrder.Append(dst, v)
	}
	encoded, err := k.protoCodec.Append(dst, v)
	if known || err != nil {
		return encoded, err
	}
	other, err := k.goOrder.Append(nil, v)
	if err != nil || bytes.Equal(other, encoded[len(dst):]) {
		return encoded, err
	}
	switch err := k.adopt(); {
	case schema.Outage(err):
		return nil, err
	case err != nil:
		return nil, fmt.Errorf("%w: the order of the fields in the keys of topic %s is unknown: %w; "+
			"set key.converter.%s to true for the bytes and partitions of release 0.4 and Go clients, "+
			"or to false for those of Java and Python clients",
			convert.ErrSchema, k.topic, err, orderSetting)
	}
	return k.Append(dst, v)
}

// adopt records the topic's order. That is by number if no key of the topic has depended on it.
func (k *protoKeyCodec) adopt() error {
	message := k.message.InGoOrder()
	var order protobuf.KeyOrder
	if err := k.search(func(payload []byte) bool { return order.Add(message, payload) }); err != nil {
		return err
	}
	oneofsLast, err := order.OneofsLast()
	if err == nil {
		k.adopted[k.topic] = oneofsLast
	}
	return err
}
