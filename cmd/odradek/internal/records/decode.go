package records

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/recordjson"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
	"odradek/schema"
	"odradek/schema/serde"
)

// warningsMax is how many undecodable keys and values are reported one by one.
const warningsMax = 10

// DecodeFlags holds --decode and the flags that depend on it.
type DecodeFlags struct {
	parts, onError string
	registry       *connection.RegistryFlags
}

// AddDecodeFlags adds the flags to a command.
func AddDecodeFlags(command *cobra.Command) *DecodeFlags {
	f := &DecodeFlags{registry: connection.AddRegistryFlags(command.PersistentFlags(), "")}
	flags := command.Flags()
	flags.StringVar(&f.parts, "decode", "",
		"convert Avro, Protobuf and JSON Schema data to JSON;\nthe `PART` is key, value or both")
	flags.Lookup("decode").NoOptDefVal = "both"
	flags.StringVar(&f.onError, "undecodable", "",
		"the `ACTION` for data that does not match its schema ID:\nfail (default), or raw to keep it")
	return f
}

// Decoder decodes records. It is safe for concurrent use.
type Decoder struct {
	// BeforeWait, if set, is called before a wait for the registry is reported.
	BeforeWait func()

	connector           *connection.Connector
	registry            *connection.Registry
	serde               *serde.Serde
	keys, values, isRaw bool
	forever             bool
	undecodable         atomic.Int64
	checked             sync.Map // the subjects that checkContext has seen
}

// Open returns a decoder, or nil without --decode. During an outage the decoder retries for
// --timeout, or forever.
func (f *DecodeFlags) Open(ctx context.Context, k *connection.Connector,
	forever bool) (*Decoder, error) {
	d := &Decoder{connector: k, forever: forever, isRaw: f.onError == "raw",
		keys: f.parts == "both" || f.parts == "key", values: f.parts == "both" || f.parts == "value"}
	switch {
	case f.parts == "" && (f.onError != "" || f.registry.Given()):
		return nil, cli.Usagef("--undecodable and the --registry- flags require --decode")
	case f.parts == "":
		return nil, nil
	case !d.keys && !d.values:
		return nil, cli.Usagef("--decode must be key, value or both, not %q", f.parts)
	case !d.isRaw && f.onError != "" && f.onError != "fail":
		return nil, cli.Usagef("--undecodable must be fail or raw, not %q", f.onError)
	}
	var err error
	if d.registry, err = f.registry.Connect(ctx, k); err != nil {
		return nil, err
	}
	d.serde = serde.New(d.registry, serde.Options{MissTTL: connection.RegistryRetryInterval / 2})
	return d, nil
}

// Record returns a copy of a record in which each key or value that has a schema is JSON. It
// reports the schemas of those.
func (d *Decoder) Record(
	ctx context.Context, record *kgo.Record,
) (_ *kgo.Record, schemas recordjson.Schemas, err error) {
	decoded := *record
	// Without the original bytes, an import could not tell that such a header is stale.
	stale := func(h kgo.RecordHeader) bool {
		return serde.IsStaleOrigin(h, record.Headers, record.Key, record.Value)
	}
	if slices.ContainsFunc(record.Headers, stale) {
		decoded.Headers = slices.DeleteFunc(slices.Clone(record.Headers), stale)
	}
	if d.keys {
		decoded.Key, schemas.Key, err = d.part(ctx, record, true, record.Key)
	}
	if d.values && err == nil {
		decoded.Value, schemas.Value, err = d.part(ctx, record, false, record.Value)
	}
	return &decoded, schemas, err
}

func (d *Decoder) part(
	ctx context.Context, record *kgo.Record, isKey bool, data []byte,
) ([]byte, *recordjson.Schema, error) {
	if data == nil {
		return nil, nil, nil
	}
	subject, header := serde.Subject(record.Topic, isKey), serde.Header(record.Headers, isKey)
	origin := serde.OriginOf(record.Headers, isKey, data)
	var payload serde.Payload
	err := d.retry(ctx, func() (err error) {
		payload, err = d.serde.OpenFrom(ctx, origin, subject, data, header)
		return err
	})
	switch {
	case header == nil && errors.Is(err, serde.ErrNoSchema):
		return data, nil, nil
	case origin != serde.Origin{}: // the schema was verified
	case header == nil && data[0] == 0 && !schema.Outage(err): // an ID, not a GUID
		d.checkContext(ctx, subject)
	}
	if err != nil {
		return data, nil, d.fail(record, isKey, err)
	}
	document, err := payload.AppendJSON(nil)
	if err != nil {
		return data, nil, d.fail(record, isKey, fmt.Errorf("schema %d: %w", payload.ID, err))
	}
	used := &recordjson.Schema{ID: payload.ID, Type: string(payload.Format())}
	if payload.Format() == schema.Protobuf {
		used.Message = payload.Message.Name()
	}
	return document, used, nil
}

// checkContext warns once if a subject exists only outside the default context. Each context has
// its own IDs, so its records could be decoded with an unrelated schema that happens to fit.
func (d *Decoder) checkContext(ctx context.Context, subject string) {
	if _, seen := d.checked.LoadOrStore(subject, true); seen || d.registry.Context() != "" {
		return
	} else if _, err := d.registry.Versions(ctx, subject, true); !errors.Is(err, schema.ErrNotFound) {
		return
	}
	contexts, _ := d.registry.Contexts(ctx) // decoding does not depend on it
	for _, name := range contexts {
		if _, err := d.registry.Versions(ctx, schema.JoinSubject(name, subject), true); err == nil {
			fmt.Fprintf(d.connector.Console.Err, "warning: %s is in the context %q, but its IDs are "+
				"looked up in the default one; end --registry-url with %q\n",
				subject, name, "/contexts/"+name)
			return
		}
	}
}

func (d *Decoder) retry(ctx context.Context, attempt func() error) error {
	limit := d.connector.Timeout
	if d.forever {
		limit = time.Duration(1<<63 - 1)
	}
	return d.registry.Retry(ctx, limit, d.BeforeWait, attempt)
}

// fail returns the error for a key or value, or reports it and returns nil if raw data is accepted.
func (d *Decoder) fail(record *kgo.Record, isKey bool, cause error) error {
	part, hint := "value", "to keep such data as it is, pass --undecodable raw"
	if isKey {
		part, hint = "key", "if the keys have no schema, pass --decode=value; "+hint
	}
	op := fmt.Sprintf("decode the %s of %s partition %d offset %d",
		part, record.Topic, record.Partition, record.Offset)
	switch {
	case schema.Outage(cause):
		return d.registry.Explain(op, cause)
	case !d.isRaw:
		return &cli.Error{Message: op + ": " + cause.Error(),
			Hint: "check that the producer uses " + d.registry.Target() + "; " + hint}
	case d.undecodable.Add(1) <= warningsMax:
		fmt.Fprintf(d.connector.Console.Err, "warning: %s: %v; it is left as it is\n", op, cause)
	}
	return nil
}

// Summarize reports the undecodable data that had no warning of its own. d may be nil.
func (d *Decoder) Summarize() {
	if d != nil && d.undecodable.Load() > warningsMax {
		fmt.Fprintf(d.connector.Console.Err, "warning: %s in all; only the first %d are shown\n",
			units.Plural(d.undecodable.Load(), "decoding error"), warningsMax)
	}
}
