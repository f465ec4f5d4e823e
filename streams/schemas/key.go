package schemas

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/client/manifest"
	"odradek/schema"
	"odradek/schema/contract"
	"odradek/schema/protobuf"
	"odradek/schema/serde"
	"odradek/streams"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/task"
)

// Key returns a codec for keys, which reads and writes only the schema with the given ID.
//
// The ID is part of a key's bytes, which select its partition and its row. Take it from the
// application's configuration: an ID that is looked up at startup can change between deployments,
// and would then split the keys of an output topic. `odradek schemas register` prints the ID. If
// you change it, write to a new output topic.
//
// A key with another ID stops the application under every error policy; see [MixedKeys]. A store or
// repartition topic that has keys of another ID is an incompatible change, which
// streams.Topology.Keep cannot override. A key with a GUID, or with its ID in a header, counts as
// one with another ID.
//
// Key checks that the ID's schema has the same encoding as the codec's, and waits for an
// unavailable registry until ctx is done. The result does not use the registry.
func Key[T any](ctx context.Context, codec *Codec[T], id int) (streams.Codec[T], error) {
	return pin(ctx, codec, id, false)
}

// MixedKeys is like [Key], but also reads keys of other schemas that fit the codec's. Their
// producers can have put one key in several partitions, so a stateful step repartitions the stream
// with the given ID. Records of a key that come from different partitions arrive in any order, so
// an older row can replace a newer one. A global table cannot have such keys.
func MixedKeys[T any](ctx context.Context, codec *Codec[T], id int) (streams.Codec[T], error) {
	return pin(ctx, codec, id, true)
}

type keyCodec[T any] struct {
	codec  *Codec[T]
	format format[T]
	id     int
	mixed  bool
	prefix []byte
	decode func([]byte) (T, error)
	name   string
	// fingerprint is that of the schema with the ID.
	fingerprint serde.Fingerprint
	// unwritable is set if a rule forbids writing keys. The application may only read them.
	unwritable error
	// unsorted is the key's Protobuf message if Go's library does not write its fields by number.
	unsorted protoreflect.MessageDescriptor
}

func pin[T any](ctx context.Context, c *Codec[T], id int, mixed bool) (streams.Codec[T], error) {
	k := &keyCodec[T]{codec: c, id: id, mixed: mixed}
	err := c.CheckCodec(false)
	if err == nil {
		err = c.registry.await(ctx, func() error { return k.bind(ctx) })
	}
	if err != nil {
		return nil, fmt.Errorf("pin keys to schema ID %d: %w", id, err)
	}
	return k, nil
}

func (k *keyCodec[T]) bind(ctx context.Context) (err error) {
	c := k.codec
	if k.format, err = c.load(ctx); err != nil {
		return err
	}
	entry, err := c.serde.ByID(ctx, c.subject, k.id)
	if err != nil {
		return err
	}
	if err := k.checkRules(ctx, entry); err != nil {
		return err
	}
	advice := fmt.Sprintf("; pass the ID of the codec's schema in subject %q", c.subject)
	if err := c.checkFormat(entry); err != nil {
		return fmt.Errorf("%w%s", err, advice)
	}
	message, layout, err := k.format.written(entry.Schema)
	if err == nil {
		k.decode, err = k.format.decoder(message)
	}
	if err != nil {
		return fmt.Errorf("%w%s", err, advice)
	}
	k.fingerprint = entry.Fingerprint()
	k.prefix = serde.AppendPrefix(nil, k.id, message)
	// A replaced registry can have another schema under the same ID.
	sum := sha256.Sum256(append(bytes.Clone(k.prefix), layout...))
	k.name = fmt.Sprintf("%s with %s%d/%x", c.CodecName(true), manifest.SchemaIDMark, k.id, sum[:4])
	if t, ok := k.format.(protoreflect.MessageType); ok && protobuf.NeedsSort(t.Descriptor()) {
		k.unsorted = t.Descriptor()
	}
	if k.sorts() {
		k.name += manifest.SortedMark
	}
	if t := c.JSONType(); t != nil {
		k.name += " as JSON " + flow.JSONShape(t)
	}
	return nil
}

func (k *keyCodec[T]) checkRules(ctx context.Context, entry *serde.Entry) error {
	c := k.codec
	if c.ignoreRules {
		return nil
	}
	_, err := c.serde.ByWriter(ctx, &serde.Writer{Subject: c.subject, ID: k.id})
	if errors.Is(err, contract.ErrRule) || errors.Is(err, schema.ErrDenied) {
		k.unwritable = task.Unskippable(explainRule(err))
	} else if err != nil {
		return err
	}
	return c.checkRead(entry)
}

// Append implements streams.Codec.
func (k *keyCodec[T]) Append(dst []byte, key T) ([]byte, error) {
	if k.unwritable != nil {
		return dst, k.unwritable
	}
	dst = append(dst, k.prefix...)
	encoded, err := k.format.append(dst, key)
	if err == nil && k.sorts() {
		protobuf.SortFields(k.unsorted, encoded[len(dst):])
	}
	return encoded, err
}

func (k *keyCodec[T]) sorts() bool { return k.unsorted != nil && k.codec.sortFields }

// HasSpellings implements flow.Spelled.
func (k *keyCodec[T]) HasSpellings() bool { return k.unsorted != nil }

// IsChosen implements flow.Spelled.
func (k *keyCodec[T]) IsChosen() bool { return k.codec.sortFields || k.codec.goFieldOrder }

// IsAmbiguous implements flow.Spelled.
func (k *keyCodec[T]) IsAmbiguous(own []byte) bool {
	payload, pinned := bytes.CutPrefix(own, k.prefix)
	if !pinned {
		return false
	}
	if !k.sorts() {
		return !bytes.Equal(payload, k.sorted(own))
	}
	key, err := k.decode(payload)
	if err != nil {
		return false
	}
	unsorted, err := k.format.append(nil, key)
	return err == nil && !bytes.Equal(payload, unsorted)
}

// sorted returns the payload of a key with the pinned ID, with its fields in ascending order.
func (k *keyCodec[T]) sorted(key []byte) []byte {
	payload := bytes.Clone(key[len(k.prefix):])
	protobuf.SortFields(k.unsorted, payload)
	return payload
}

// Respells implements flow.Spelled.
func (k *keyCodec[T]) Respells(read, own []byte) bool {
	if len(read) != len(own) || bytes.Equal(read, own) {
		return false
	}
	if !bytes.HasPrefix(read, k.prefix) {
		return false
	}
	return bytes.Equal(k.sorted(read), k.sorted(own))
}

// Decode implements streams.Codec.
func (k *keyCodec[T]) Decode(data []byte) (key T, err error) {
	if payload, pinned := bytes.CutPrefix(data, k.prefix); pinned {
		return k.decode(payload)
	}
	_, rest := serde.CutOrigin(data)
	if k.mixed || bytes.HasPrefix(rest, k.prefix) { // a mirrored key's ID can mean another schema
		return k.codec.Decode(data)
	}
	if err := k.CheckID(rest); err != nil {
		return key, task.Unskippable(err)
	}
	return key, serde.ErrNoSchema
}

// CheckID implements flow.Pinned.
func (k *keyCodec[T]) CheckID(data []byte) error {
	var found string
	origin, data := serde.CutOrigin(data)
	switch {
	case origin.Context != "" && origin.Fingerprint != k.fingerprint:
		return fmt.Errorf("a mirrored key has another schema than ID %d of the codec's registry; give "+
			"the key codec the source's registry, or its import at the URL /contexts/%s",
			k.id, origin.Context)
	case bytes.HasPrefix(data, k.prefix):
		return nil
	case bytes.HasPrefix(data, k.prefix[:idBytes]):
		found = "other Protobuf message indexes"
	case len(data) >= idBytes && data[0] == 0:
		found = fmt.Sprint("the schema ID ", binary.BigEndian.Uint32(data[1:]))
	case len(data) >= guidBytes && data[0] == 1:
		found = "a schema GUID"
	default:
		return nil
	}
	return fmt.Errorf("a key has %s, but the codec is pinned to ID %d, so equal keys could be in "+
		"different partitions or rows; pin the ID that all producers use, or read the topic with "+
		"schemas.MixedKeys", found, k.id)
}

// SchemaHeader implements flow.Prefixed.
func (k *keyCodec[T]) SchemaHeader(key bool) string { return k.codec.SchemaHeader(key) }

// MixesIDs implements flow.Pinned.
func (k *keyCodec[T]) MixesIDs() bool { return k.mixed }

// CodecName implements flow.Named.
func (k *keyCodec[T]) CodecName(key bool) string {
	if key {
		return k.name
	}
	return k.codec.CodecName(false)
}
