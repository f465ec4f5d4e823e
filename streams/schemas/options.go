package schemas

import "odradek/schema"

// Option is a setting of a codec.
type Option func(*options)

type options struct {
	lookupOnly, normalize, tolerant bool
	ignoreRules                     bool
	sortFields, goFieldOrder        bool
	references                      []schema.Reference
}

// LookupOnly keeps a codec from registering its schema, like Confluent's
// auto.register.schemas=false. The subject must already have it.
func LookupOnly() Option { return func(o *options) { o.lookupOnly = true } }

// Normalize makes the registry ignore differences of order when it compares schemas, like
// Confluent's normalize.schemas=true.
func Normalize() Option { return func(o *options) { o.normalize = true } }

// TolerateSchemaErrors makes an input record whose schema is unknown, or does not fit the codec, a
// bad record instead of stopping the application. With a wrong or empty registry, a
// streams.ErrorPolicy that skips bad records then skips all input. The option does not apply to
// stores, global tables and repartition topics.
func TolerateSchemaErrors() Option { return func(o *options) { o.tolerant = true } }

// IgnoreRules makes a codec read and write values as they are, even if the schema or the subject
// has a rule that would transform them, such as one that masks a field. Codecs execute no rules, so
// such a rule otherwise stops the application.
func IgnoreRules() Option { return func(o *options) { o.ignoreRules = true } }

// SortKeyFields makes [Key] and [MixedKeys] write the fields of a Protobuf key in the order of
// their numbers, as Java, Python and C++ do. See also [GoKeyFieldOrder].
func SortKeyFields() Option { return func(o *options) { o.sortFields = true } }

// GoKeyFieldOrder confirms the default order of a Protobuf key's fields: that of Go's library, with
// the members of a oneof last. Without it or [SortKeyFields], an application stops rather than
// write that order to an output that has the other, or reorder its input's keys for a new output.
//
// Before a thread first writes such a key, it checks up to 4,000 of the newest records of each
// partition, which needs Read on the output. A program that starts to write the other order later
// is noticed only after a restart. With either option, the check only warns. Switching the order is
// an incompatible change.
func GoKeyFieldOrder() Option { return func(o *options) { o.goFieldOrder = true } }

// Reference binds a name in the codec's schema to a version of a subject. The name is an Avro full
// name, a JSON Schema $ref, or a Protobuf import path, which is then not registered.
func Reference(name, subject string, version int) Option {
	return func(o *options) {
		o.references = append(o.references,
			schema.Reference{Name: name, Subject: subject, Version: version})
	}
}
