package records

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/recordjson"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/schemas"
	"odradek/schema"
	"odradek/schema/contract"
	"odradek/schema/formats"
	"odradek/schema/serde"
)

// sameSchema is the value of --key-schema and --value-schema that takes the schema from each
// imported record.
const sameSchema = "same"

// encoder converts the keys or the values from JSON to a schema's wire format.
type encoder struct {
	part                   string // "key" or "value"
	spec, subject, message string // the flags

	// check sets at most one of these from spec.
	id, version int
	file        *schema.Definition

	// resolve sets these. With sameSchema, it sets only lookup.
	entry    *serde.Entry
	selected schema.Message
	lookup   func(from serde.Origin, id int, header []byte) (serde.Payload, error)

	// appendKey, if set, replaces the message's Encode.
	appendKey func(prefix []byte, m schema.Message, document []byte) ([]byte, error)
}

func (o *produce) registerSchemas(command *cobra.Command) {
	o.keys.part, o.values.part = "key", "value"
	flags := command.Flags()
	for _, e := range []*encoder{&o.keys, &o.values} {
		flags.StringVar(&e.spec, e.part+"-schema", "", "encode JSON "+e.part+
			"s with this `SCHEMA`: latest,\na version, id:N, a file, or with --json, same")
		flags.StringVar(&e.subject, e.part+"-subject", "",
			"the `SUBJECT` of that schema (default TOPIC-"+e.part+")")
		flags.StringVar(&e.message, e.part+"-message", "",
			"the Protobuf message `NAME` (default: the first)")
	}
	flags.BoolVar(&o.ignoreRules, "ignore-rules", false,
		"write values as they are, even if the subject's\nrules would mask or encrypt them")
	flags.BoolVar(&o.oneofsLast, orderFlag, false,
		"order the fields of Protobuf keys as Go clients\n"+
			"do, or if false by number (default: the topic's)")
	o.registry = connection.AddRegistryFlags(command.PersistentFlags(), "")
}

// checkSchemas validates the flags and reads the schema files.
func (o *produce) checkSchemas(command *cobra.Command) error {
	for _, e := range []*encoder{&o.keys, &o.values} {
		flag := "--" + e.part + "-schema"
		switch {
		case e.spec == "" && command.Flags().Changed(flag[2:]): // as from an unset shell variable
			return cli.Usagef("%s is empty", flag)
		case e.spec == "" && e.subject+e.message != "":
			return cli.Usagef("--%[1]s-subject and --%[1]s-message require %s", e.part, flag)
		case e.spec == "":
			continue
		case e.spec == sameSchema && (!o.importer.enabled || e.message != ""):
			return cli.Usagef("%s same requires --json, and takes the message from each record", flag)
		case e.isKey() && !o.importer.enabled && o.separator == "" && o.key == nil:
			return cli.Usagef("--key-schema requires keys: pass --key-separator, --key or --json")
		case slices.ContainsFunc(o.headers, func(h string) bool {
			return strings.HasPrefix(h, e.header()+"=")
		}):
			return cli.Usagef("the header %s would override %s", e.header(), flag)
		}
		e.subject = cmp.Or(e.subject, serde.Subject(o.topic, e.isKey()))
		if err := e.parseSpec(flag); err != nil {
			return err
		}
	}
	if o.keys.spec+o.values.spec == "" && o.registry.Given() {
		return cli.Usagef("the --registry- flags require --value-schema or --key-schema")
	}
	return nil
}

func (e *encoder) isKey() bool    { return e.part == "key" }
func (e *encoder) header() string { return serde.HeaderName(e.isKey()) }

func (e *encoder) parseSpec(flag string) error {
	digits, isID := strings.CutPrefix(e.spec, "id:")
	number, err := strconv.ParseInt(digits, 10, 32)
	switch {
	case e.spec == sameSchema:
	case e.spec == "latest":
		e.version = schema.Latest
	case err == nil && number > 0 && isID:
		e.id = int(number)
	case err == nil && number > 0:
		e.version = int(number)
	case err == nil || isID:
		return cli.Usagef("%s: versions and IDs are positive numbers, as in 3 or id:42", flag)
	default:
		d, err := schemas.ReadFile(nil, e.spec, "")
		if err != nil {
			return &cli.Error{Message: flag + ": " + err.Error(), Hint: "pass latest, a version, " +
				"id:N, or a UTF-8 schema file; `odradek schemas register` can set a type and references"}
		}
		e.file = &d
		// A wrong message name must not leave a new version behind. Other errors are the registry's.
		if parsed, err := formats.Parse(schema.Source{Type: d.Format(), Text: d.Text}); err == nil {
			_, err = parsed.Message(e.message)
			return clierr.Wrap(flag+" "+e.spec, err)
		}
	}
	return nil
}

// resolveSchemas looks up the schemas. They then stay the same until the command exits, because
// another ID would send a key to another partition.
func (o *produce) resolveSchemas(ctx context.Context) error {
	if o.keys.spec+o.values.spec == "" {
		return nil
	}
	registry, err := o.registry.Connect(ctx, o.Connector)
	if err != nil {
		return err
	}
	s := serde.New(registry, serde.Options{})
	for _, e := range []*encoder{&o.keys, &o.values} {
		if e.spec == sameSchema {
			e.lookup = func(from serde.Origin, id int, header []byte) (found serde.Payload, err error) {
				err = registry.Retry(ctx, o.Timeout, nil, func() (err error) {
					if header == nil {
						found.Entry, err = s.ByOrigin(ctx, from, e.subject, id)
					} else {
						found, err = s.OpenFrom(ctx, from, e.subject, nil, header)
					}
					return err
				})
				return found, registry.Explain("look up the "+e.part+" schema", err)
			}
		} else if e.spec != "" {
			resolve := func() error { return o.resolve(ctx, registry, s, e) }
			if err := registry.Retry(ctx, o.Timeout, nil, resolve); err != nil {
				return e.explain(registry, err)
			}
		}
	}
	return nil
}

func (o *produce) resolve(
	ctx context.Context, registry *connection.Registry, s *serde.Serde, e *encoder,
) (err error) {
	writer := serde.Writer{Subject: e.subject, Version: e.version, ID: e.id,
		IgnoreRules: o.ignoreRules}
	switch {
	case e.id != 0:
		e.entry, err = s.ByWriter(ctx, &writer)
	case e.file != nil:
		writer.Definition = *e.file
		if e.entry, err = s.ByWriter(ctx, new(writer)); errors.Is(err, schema.ErrNotFound) {
			writer.Register = true
			if e.entry, err = s.ByWriter(ctx, &writer); err == nil {
				fmt.Fprintf(o.Console.Err, "registered %s in %s with ID %d\n", e.spec, e.subject, e.entry.ID)
			}
		}
	default:
		var live []int
		if live, err = registry.Versions(ctx, e.subject, false); err != nil {
			return err
		} else if e.version != schema.Latest && !slices.Contains(live, e.version) {
			return fmt.Errorf("%w: it has no live version %d", schema.ErrNotFound, e.version)
		}
		e.entry, err = s.ByWriter(ctx, &writer)
	}
	if err == nil {
		e.selected, err = e.entry.Schema.Message(e.message)
	}
	return err
}

func (e *encoder) explain(registry *connection.Registry, err error) error {
	op := fmt.Sprintf("--%s-schema %s in subject %s", e.part, e.spec, e.subject)
	if errors.Is(err, contract.ErrRule) {
		return &cli.Error{Message: op + ": " + err.Error(), Hint: "use a serializer that " +
			"executes the rule, or pass --ignore-rules to write the values as they are"}
	}
	if !errors.Is(err, schema.ErrNotFound) || e.version == 0 {
		return registry.Explain(op, err)
	}
	return &cli.Error{Message: op + ": " + err.Error(), Hint: fmt.Sprintf("`odradek schemas list` "+
		"shows the subjects; add one with `odradek schemas register %s FILE`, or pass --%s-subject",
		cli.Quote(e.subject), e.part)}
}

// encode replaces the JSON document in *data, the key or value of record. named is the schema that
// an imported record names for it, or nil. It is also non-nil, but zero, if the record has a
// document where it would otherwise have a string.
func (e *encoder) encode(record *kgo.Record, data *[]byte, named *recordjson.Schema) (err error) {
	entry, message, header := e.entry, e.selected, []byte(nil)
	isNamed := named != nil && *named != recordjson.Schema{}
	var origin serde.Origin
	switch document := bytes.TrimSpace(*data); {
	case named == nil && entry == nil || *data == nil:
		return nil
	case e.spec == "" || entry == nil && !isNamed:
		return e.missing(isNamed)
	case entry == nil:
		header = serde.Header(record.Headers, e.isKey())
		origin = serde.DecodedOrigin(record.Headers, e.isKey())
		found, err := e.lookup(origin, named.ID, header)
		if err == nil && header != nil {
			err = e.checkHeader(named, found)
		}
		if err != nil {
			return err
		}
		entry, message = found.Entry, found.Message
	case len(document) == 0:
		return &cli.Error{Message: "the " + e.part + " is empty, not a JSON document",
			Hint: "--tombstone sends an empty value as null"}
	case string(document) == "null" && !isNamed:
		*data = nil // as in Confluent's serializers
		return nil
	}
	if name := cmp.Or(named, &recordjson.Schema{}).Message; message == nil ||
		name != "" && e.message == "" && entry.Format() == schema.Protobuf {
		message, err = entry.Schema.Message(name)
	}
	encoded := []byte{}
	if err == nil && header == nil {
		encoded = serde.AppendPrefix(encoded, entry.ID, message)
		dropHeader(record, e.header()) // consumers would prefer it to the new prefix
	}
	if err == nil && e.appendKey != nil {
		encoded, err = e.appendKey(encoded, message, *data)
	} else if err == nil {
		encoded, err = message.Encode(encoded, *data)
	}
	if err != nil {
		return fmt.Errorf("encode the %s with schema %d: %w", e.part, entry.ID, err)
	}
	*data = encoded
	name := serde.OriginHeader(e.isKey())
	dropHeader(record, name)
	if origin != (serde.Origin{}) {
		value := origin.Append(nil, encoded, header)
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: name, Value: value})
	}
	return nil
}

// checkHeader requires an imported record to name the schema and the message that its header does.
func (e *encoder) checkHeader(named *recordjson.Schema, header serde.Payload) error {
	same := true
	if named.ID != 0 && named.ID != header.ID { // a schema can have several IDs
		other, err := e.lookup(serde.Origin{}, named.ID, nil)
		if err != nil {
			return err
		}
		same = other.Text == header.Text && slices.Equal(other.References, header.References)
	}
	if same && named.Message != "" && header.Format() == schema.Protobuf {
		message, err := header.Schema.Message(named.Message)
		same = err == nil && message.Name() == header.Message.Name()
	}
	if same {
		return nil
	}
	return &cli.Error{Message: e.part + "Schema differs from the header " + e.header(),
		Hint: "remove the header to write the record with another schema or message"}
}

// dropHeader removes the headers with a name. Other records can share the slice.
func dropHeader(record *kgo.Record, name string) {
	matches := func(h kgo.RecordHeader) bool { return h.Key == name }
	if slices.ContainsFunc(record.Headers, matches) {
		record.Headers = slices.DeleteFunc(slices.Clone(record.Headers), matches)
	}
}

// missing returns the error for a document that has no schema to be encoded with.
func (e *encoder) missing(isNamed bool) error {
	if isNamed {
		return &cli.Error{Message: "the " + e.part + " was decoded to JSON, and must be encoded again",
			Hint: fmt.Sprintf("pass --%[1]s-schema same for the same registry, or select a schema with "+
				"--%[1]s-schema; to copy the bytes, consume without --decode", e.part)}
	}
	return &cli.Error{Message: fmt.Sprintf("%q is not a string, and names no schema", e.part),
		Hint: "select a schema with --" + e.part + "-schema"}
}
