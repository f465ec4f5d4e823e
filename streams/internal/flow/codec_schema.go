package flow

// The optional interfaces and errors of codecs whose data names its schema.

// Wrapper is a codec whose encoding begins with that of another.
type Wrapper interface{ Inner() any }

// As returns the first codec of type T among codec and those that it wraps.
func As[T any](codec any) (T, bool) {
	for {
		found, ok := codec.(T)
		wrapper, wraps := codec.(Wrapper)
		if ok || !wraps {
			return found, ok
		}
		codec = wrapper.Inner()
	}
}

// Registering is a codec that registers its schema, or one that contains such a codec.
type Registering[T any] interface {
	// ForInternalData returns a codec with the same encoding, which adds nothing to a user's subject.
	ForInternalData(application string) Codec[T]
}

// ForInternalData returns any codec as it is used for the stores and topics of an application.
func ForInternalData[T any](codec Codec[T], application string) Codec[T] {
	if registering, ok := codec.(Registering[T]); ok {
		return registering.ForInternalData(application)
	}
	return codec
}

// Checked is a codec that can be misconfigured, or unfit for keys.
type Checked interface{ CheckCodec(key bool) error }

// Pinned is a key codec that writes one schema ID, while producers may write others. Equal keys
// with different IDs have different bytes, and so different partitions.
type Pinned interface {
	// MixesIDs reports whether the codec reads other IDs too. Its input must then be repartitioned.
	MixesIDs() bool
	// CheckID returns an error if the key has another ID. It does no I/O.
	CheckID(encoded []byte) error
}

// MixesIDs reports whether any codec is Pinned and mixes IDs.
func MixesIDs(codec any) bool {
	pinned, ok := As[Pinned](codec)
	return ok && pinned.MixesIDs()
}

// CheckKey returns an error if an encoded key may be equal to one with other bytes, which
// NormalizeKey cannot convert it to.
func (c Codecs[K, V]) CheckKey(encoded []byte) error {
	if pinned, ok := As[Pinned](c.Key); ok {
		return pinned.CheckID(encoded)
	}
	return nil
}

// SchemaError means that the schema of some data is unknown or does not fit the codec. In the
// application's own data it stops the task, since the current record is not at fault.
type SchemaError struct {
	Err error
	// Remedy is set if the error also stops the task in an input topic. Otherwise it is a bad record.
	Remedy string
}

// Error returns the text of the cause.
func (e SchemaError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e SchemaError) Unwrap() error { return e.Err }
