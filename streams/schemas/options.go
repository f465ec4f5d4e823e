package schemas

import "odradek/internal/schema"

// Option is a setting of a codec.
type Option func(*options)

type options struct {
	lookupOnly, normalize bool
	references            []schema.Reference
}

// LookupOnly keeps a codec from registering its schema, like Confluent's
// auto.register.schemas=false. The subject must already have it.
func LookupOnly() Option { return func(o *options) { o.lookupOnly = true } }

// Normalize makes the registry ignore differences of order when it compares schemas, like
// Confluent's normalize.schemas=true.
func Normalize() Option { return func(o *options) { o.normalize = true } }

// Reference binds a name in the codec's schema to a version of a subject. The name is an Avro full
// name, a JSON Schema $ref, or a Protobuf import path, which is then not registered.
func Reference(name, subject string, version int) Option {
	return func(o *options) {
		o.references = append(o.references,
			schema.Reference{Name: name, Subject: subject, Version: version})
	}
}
