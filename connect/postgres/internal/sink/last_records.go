package sink

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
	"odradek/connect/internal/extension"
)

// The table of last records supplies connect.SinkOffset.LastOffset and LastTime. It is separate
// from the offsets table, which the sink may not be allowed to alter. For the same reason, the
// witness of partition N is the topic_id of another row, whose partition is -1-N.
const (
	storeLastRecords = "INSERT INTO " + lastRecordsTable + ` SELECT $1, r->>0, (r->>1)::integer,
		r->>2, (r->>3)::bigint, (r->>4)::bigint FROM jsonb_array_elements($2) r
		ON CONFLICT (connector, topic, partition) DO UPDATE SET topic_id = excluded.topic_id,
		last_offset = excluded.last_offset, timestamp_ms = excluded.timestamp_ms`
	readLastRecord = "SELECT last_offset, timestamp_ms FROM " + lastRecordsTable +
		" WHERE (connector, topic, partition, topic_id) = ($1, $2, $3, $4)"
	readWitness = "SELECT topic_id FROM " + lastRecordsTable +
		" WHERE (connector, topic, partition) = ($1, $2, -1 - $3)"
)

var _ extension.EvidenceKeeper = (*sink)(nil)

// UseWorker implements extension.EvidenceKeeper.
func (s *sink) UseWorker(w extension.WorkerEvidence) { s.writer.worker = w }

// StoredWitness implements extension.EvidenceKeeper.
func (s *sink) StoredWitness(p connect.TopicPartition) string { return s.writer.stored[p].witness }

// storeLast adds a statement to batch that stores the last of each partition's records.
func (s *offsetStore) storeLast(batch *pgconn.Batch, records []connect.SinkRecord, next positions) {
	var rows [][]any
	for i := len(records) - 1; i >= 0 && len(rows) < len(next); i-- {
		if o := &records[i].Origin; next[o.TopicPartition] == o.Offset+1 {
			id := topicID(s.stored[o.TopicPartition].SinkOffset)
			rows = append(rows, []any{o.Topic, o.Partition, id, o.Offset, o.Time.UnixMilli()})
		}
	}
	if s.worker != nil {
		for p, offset := range next {
			rows = append(rows, []any{p.Topic, -1 - p.Partition, s.worker.Witness(p, offset), offset, 0})
		}
	}
	if len(rows) > 0 {
		batch.ExecParams(storeLastRecords, texts(s.task.Connector, toJSON(rows)), nil, nil, nil)
	}
}

// readLast sets the last record of o, if it is known, and loads its witness.
func (s *offsetStore) readLast(ctx context.Context, o *connect.SinkOffset) error {
	witnesses, err := s.query(ctx, readWitness, s.offsetRow(*o)[:3]...)
	if err != nil {
		return err
	}
	if len(witnesses) > 0 {
		s.stored[o.TopicPartition].witness = witnesses[0][0]
	}
	rows, err := s.query(ctx, readLastRecord, s.offsetRow(*o)[:4]...)
	if len(rows) > 0 {
		o.LastOffset, o.LastTime = rows[0].integer(0), time.UnixMilli(rows[0].integer(1))
	}
	return err
}
