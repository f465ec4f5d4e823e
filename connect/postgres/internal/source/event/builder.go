package event

import (
	"fmt"
	"log/slog"
	"strconv"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/connect/postgres/internal/source/replication"
)

// version is source.version: the release of Debezium whose format the events have.
const version = "3.7.1.Final"

// Skipped selects the operations that yield no records.
type Skipped struct{ Create, Update, Delete, Truncate bool }

// Options configures a Builder.
type Options struct {
	Prefix, Database string
	Tombstones       bool
	Skipped          Skipped
	ContextHeaders   bool
	Modes            ColumnModes
	Logger           *slog.Logger
	Naming           Naming
	// SkipUnchanged skips the updates that are known to change no column of the value.
	SkipUnchanged bool
	// TransactionTopic is empty unless events have transaction metadata.
	TransactionTopic string
}

// Builder collects the records of one batch. Values that many records share are kept in fields of
// type any, so that they are converted to an interface, which allocates, only once.
type Builder struct {
	Options
	// Records are valid until Reset.
	Records []connect.Record
	// RemovalsOnly suppresses the records that create or update a row.
	RemovalsOnly bool

	prefix, database     any
	headers              []connect.Header
	content              ColumnCodec
	message, messageBody *data.Schema

	tally tally

	timestamp              time.Time // of the records; zero before the batch's first change
	now, committed         instant
	xid, origin, originLSN any
	previousCommit, lsn    replication.LSN
	lsnValue, sequence     any

	lsns        []replication.LSN // lsns[i] is the LSN of Records[i]
	appearances []byte            // per column of the current change: declared, nullable or omitted
	losses      []loss            // of the current change
	values      arena[any]
	structs     arena[data.Struct]

	notes       exact.Notes // scratch space for withNotes
	paths       arena[string]
	noteHeaders arena[connect.Header]
	noteText    []byte
}

type instant struct{ ms, us, ns any }

func instantOf(t time.Time) instant { return instant{t.UnixMilli(), t.UnixMicro(), t.UnixNano()} }

// NewBuilder returns an empty builder.
func NewBuilder(o Options) *Builder {
	b := &Builder{Options: o, prefix: o.Prefix, database: o.Database, content: o.Modes.Raw()}
	b.message, b.messageBody = messageSchemas(b.content.Schema)
	if o.ContextHeaders {
		b.headers = contextHeaders(o.Prefix)
	}
	return b
}

// Reset starts a batch, reusing the memory of the previous one.
func (b *Builder) Reset() {
	clear(b.Records)
	b.Records, b.lsns = b.Records[:0], b.lsns[:0]
	b.timestamp = time.Time{}
	b.values.reset()
	b.structs.reset()
	b.paths.reset()
	b.noteHeaders.reset()
	b.noteText = b.noteText[:0]
}

// Position describes where Records[i] came from.
func (b *Builder) Position(i int) string {
	return fmt.Sprintf("%s at LSN %s", b.Records[i].Topic, b.lsns[i])
}

// Begin sets the transaction of the following events. An xid of 0 means none.
func (b *Builder) Begin(xid uint32, committed time.Time) {
	b.committed, b.xid, b.origin, b.originLSN = instantOf(committed), nil, nil, nil
	if xid != 0 {
		b.xid = int64(xid)
	}
}

// Origin records that the transaction was replicated from another server.
func (b *Builder) Origin(name string, lsn replication.LSN) {
	b.origin, b.originLSN = name, int64(lsn)
}

// Commit records the end LSN of a committed transaction. It becomes the first element of
// source.sequence in later events, which orders them across transactions.
func (b *Builder) Commit(end replication.LSN) {
	b.endTransaction()
	b.previousCommit, b.sequence = end, nil
}

// start prepares for the events of one change.
func (b *Builder) start(lsn replication.LSN, columns int) {
	if len(b.Records) == 0 || b.timestamp.IsZero() {
		b.readClock()
	}
	b.appearances = append(b.appearances[:0], make([]byte, columns)...)
	b.losses = b.losses[:0]
	if lsn == b.lsn && b.sequence != nil {
		return
	}
	text := append(make([]byte, 0, 48), "[null"...)
	if b.previousCommit != 0 {
		text = appendQuoted(text[:1], b.previousCommit)
	}
	text = append(appendQuoted(append(text, ','), lsn), ']')
	b.lsn, b.lsnValue, b.sequence = lsn, int64(lsn), string(text)
}

func (b *Builder) readClock() {
	b.timestamp = time.Now()
	b.now = instantOf(b.timestamp)
}

func appendQuoted(text []byte, lsn replication.LSN) []byte {
	return append(strconv.AppendUint(append(text, '"'), uint64(lsn), 10), '"')
}

func (b *Builder) source(schema, table, marker any) *data.Struct {
	return b.newStruct(sourceSchema, version, "postgresql", b.prefix, b.committed.ms, marker,
		b.database, b.sequence, b.committed.us, b.committed.ns, schema, table, b.xid, b.lsnValue,
		nil, b.origin, b.originLSN)
}

func (b *Builder) envelope(t *Table, op, marker any, before, after []any) data.Value {
	l := t.layout(b.appearances)
	var transaction any
	if op != "r" {
		transaction = b.count(t.Name)
	}
	if t.masked {
		before, after = b.mask(t, before), b.mask(t, after)
	}
	return b.newValue(l.envelope,
		b.project(l.row, l.columns, before), b.project(l.row, l.columns, after),
		b.source(t.schema, t.table, marker), transaction, op, b.now.ms, b.now.us, b.now.ns)
}

func (b *Builder) newStruct(schema *data.Schema, values ...any) *data.Struct {
	s := &b.structs.take(1)[0]
	s.Schema, s.Values = schema, b.values.take(len(schema.Fields))
	copy(s.Values, values)
	return s
}

func (b *Builder) newValue(schema *data.Schema, values ...any) data.Value {
	return data.Value{Schema: schema, Data: b.newStruct(schema, values...)}
}

func (b *Builder) add(topic string, key, value data.Value, headers []connect.Header) {
	b.Records = append(b.Records,
		connect.Record{Topic: topic, Key: key, Value: value, Headers: headers, Time: b.timestamp})
	b.lsns = append(b.lsns, b.lsn)
}
