package event

import (
	"fmt"

	"odradek/connect/data"
	"odradek/connect/postgres/internal/source/catalog"
)

const transactionNamespace = "io.debezium.connector.common.TransactionMetadata"

var (
	collectionSchema = optional(*structSchema("event.collection", 1,
		field("data_collection", requiredString),
		field("event_count", requiredInt64)))
	boundaryKeySchema = structSchema(transactionNamespace+"Key", 1, field("id", requiredString))
	boundarySchema    = structSchema(transactionNamespace+"Value", 1,
		field("status", requiredString),
		field("id", requiredString),
		field("event_count", optionalInt64),
		field("data_collections", optional(data.Schema{Type: data.TypeArray, Value: collectionSchema})),
		field("ts_ms", requiredInt64))
)

// tally counts the events of the current transaction. The zero Name stands for messages.
type tally struct {
	id     any
	total  int64
	counts map[catalog.Name]int64
	order  []catalog.Name
}

// count returns the transaction block of the next event, or nil. BEGIN is added only with the first
// event, so that one offset covers both, and a transaction without events yields no records.
func (b *Builder) count(table catalog.Name) any {
	if b.TransactionTopic == "" || b.xid == nil {
		return nil
	}
	t := &b.tally
	if t.total == 0 {
		t.id, t.counts = fmt.Sprint(b.xid, ":", b.lsnValue), map[catalog.Name]int64{}
		b.addBoundary("BEGIN", nil, nil)
	}
	t.total++
	if t.counts[table]++; t.counts[table] == 1 {
		t.order = append(t.order, table)
	}
	return b.newStruct(transactionSchema, t.id, t.total, t.counts[table])
}

func (b *Builder) endTransaction() {
	if b.tally.total == 0 {
		return
	}
	var collections []any
	for _, table := range b.tally.order {
		name := table.String()
		if table == (catalog.Name{}) {
			name = "message"
		}
		collections = append(collections, b.newStruct(collectionSchema, name, b.tally.counts[table]))
	}
	b.addBoundary("END", b.tally.total, collections)
	b.tally = tally{}
}

func (b *Builder) addBoundary(status string, total, collections any) {
	b.add(b.TransactionTopic, b.newValue(boundaryKeySchema, b.tally.id),
		b.newValue(boundarySchema, status, b.tally.id, total, collections, b.committed.ms), nil)
}

// Repeat calls add for a change or a commit that an earlier task has sent, if transaction metadata
// must continue its counts. It yields no records.
func (b *Builder) Repeat(add func()) {
	if b.TransactionTopic != "" {
		n := len(b.Records)
		add()
		b.Records, b.lsns = b.Records[:n], b.lsns[:n]
	}
}
