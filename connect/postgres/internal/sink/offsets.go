package sink

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
	"odradek/connect/internal/extension"
)

const (
	upsertOffset = "INSERT INTO " + offsetsTable + ` AS stored VALUES ($1, $2, $3, $4, $5)
		ON CONFLICT (connector, topic, partition) DO UPDATE SET `
	setOffset     = upsertOffset + "topic_id = $4, next_offset = $5"
	advanceOffset = "UPDATE " + offsetsTable + ` SET next_offset = $6
		WHERE (connector, topic, partition, topic_id, next_offset) = ($1, $2, $3, $4, $5)`
)

// positions maps partitions to the offset of their next record.
type positions map[connect.TopicPartition]int64

// progress is the state of an assigned partition.
type progress struct {
	// Offset is the one in the offsets table, and Metadata the one that the group has.
	connect.SinkOffset
	// start is the mark's Start.
	start int64
	// replaying means that the database has no trace of records that the connector has consumed.
	replaying bool
	// adopted means that earlier records were consumed, but no route shows where they went.
	adopted bool
	// witness is the one that Resume has found.
	witness string
}

// offsetStore tracks the rows of the offsets table for one assignment.
type offsetStore struct {
	*session
	worker extension.WorkerEvidence // may be nil
	stored map[connect.TopicPartition]*progress
	// rewound means that a stored offset was moved back, and the worker's positions are invalid.
	rewound bool
}

// topicID returns the stored form of a topic ID, which is empty if the ID is unknown.
func topicID(o connect.SinkOffset) string {
	if o.TopicID == [16]byte{} {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(o.TopicID[:])
}

// offsetRow returns the columns of the offsets table.
func (s *session) offsetRow(o connect.SinkOffset) []any {
	return []any{s.task.Connector, o.Topic, o.Partition, topicID(o), o.Offset}
}

// begin starts a transaction that advances the offsets. It fails if another task has changed them.
func (s *offsetStore) begin(
	ctx context.Context, next positions, records ...connect.SinkRecord,
) error {
	var batch pgconn.Batch
	var partitions []connect.TopicPartition
	batch.ExecParams(begin, nil, nil, nil, nil)
	for partition, offset := range next {
		partitions = append(partitions, partition)
		arguments := append(s.offsetRow(s.stored[partition].SinkOffset), offset)
		batch.ExecParams(advanceOffset, texts(arguments...), nil, nil, nil)
	}
	s.storeLast(&batch, records, next)
	results, err := s.conn.ExecBatch(ctx, &batch).ReadAll()
	if err != nil {
		return fmt.Errorf("update %s: %w", offsetsTable, err)
	}
	for i, partition := range partitions {
		if results[i+1].CommandTag.RowsAffected() != 1 {
			return offsetChanged(partition)
		}
	}
	return nil
}

func offsetChanged(p connect.TopicPartition) error {
	return fmt.Errorf("a restore, another task or an operator changed the offset of %s in %s; "+
		"this task continues from there after a restart", p, offsetsTable)
}

func (s *offsetStore) committed(next positions) {
	for partition, offset := range next {
		s.stored[partition].Offset = offset
	}
}

// verify fails if the offsets table differs from what this task has stored.
func (s *offsetStore) verify(ctx context.Context) error {
	rows, err := s.query(ctx, "SELECT topic, partition, topic_id, next_offset FROM "+offsetsTable+
		" WHERE connector = $1", s.task.Connector)
	if err != nil {
		return fmt.Errorf("read %s: %w", offsetsTable, err)
	}
	found := map[connect.TopicPartition]row{}
	for _, r := range rows {
		found[r.partition()] = r
	}
	for partition, p := range s.stored {
		if r := found[partition]; r == nil || r[2] != topicID(p.SinkOffset) || r.integer(3) != p.Offset {
			return offsetChanged(partition)
		}
	}
	return nil
}

// partition reads the first two columns.
func (r row) partition() connect.TopicPartition {
	return connect.TopicPartition{Topic: r[0], Partition: int32(r.integer(1))}
}

func (r row) integer(i int) int64 {
	n, _ := strconv.ParseInt(r[i], 10, 64) // the column is an integer, or NULL and read as 0
	return n
}

// marked returns a group offset with the partition's mark.
func (p *progress) marked(offset int64) connect.SinkOffset {
	if p.start == startPending {
		p.start = offset
	}
	if p.Metadata == "" {
		p.Metadata = toJSON(mark{Start: &p.start})
	}
	o := p.SinkOffset
	o.Offset = offset
	return o
}

// commitMarks commits the mark of each partition before its first record is written.
func (s *offsetStore) commitMarks(records []connect.SinkRecord) error {
	var marks []connect.SinkOffset
	for i := range records {
		o := &records[i].Origin
		if i > 0 && o.TopicPartition == records[i-1].Origin.TopicPartition {
			continue
		}
		if p := s.stored[o.TopicPartition]; p.Metadata == "" {
			marks = append(marks, p.marked(o.Offset))
		}
	}
	if marks == nil {
		return nil
	}
	return s.task.Commit(marks)
}

func toJSON(value any) string {
	text, _ := json.Marshal(value) // cannot fail for this package's types
	return string(text)
}

// alterOffsets implements Plugin.AlterSinkOffsets. It also deletes the partitions' routes, which
// accepts their tables as they are now.
func alterOffsets(ctx context.Context, task *connect.Task, offsets []connect.SinkOffset) error {
	s, err := openSession(ctx, task)
	if err != nil {
		return err
	}
	defer s.close()
	if err := s.setUp(ctx); err != nil {
		return err
	}
	// Without its relation, a former history tells only initial values and dropped columns.
	const kept = "'Fields', 'Endings'"
	var batch pgconn.Batch // one transaction
	if offsets == nil {
		batch.ExecParams(retireRoutes(" WHERE connector = $1 AND (partition >= 0 OR topic = '')", kept),
			texts(task.Connector), nil, nil, nil)
		for _, table := range []string{offsetsTable, waitingTable, lastRecordsTable} {
			batch.ExecParams("DELETE FROM "+table+" WHERE connector = $1",
				texts(task.Connector), nil, nil, nil)
		}
	}
	for _, offset := range offsets {
		row := texts(s.offsetRow(offset)...)
		batch.ExecParams(setOffset, row, nil, nil, nil)
		batch.ExecParams(retireRoutes(" WHERE (connector, topic) = ($1, $2) "+
			"AND (partition = $3 OR topic_id <> $4)", kept), row[:4], nil, nil, nil)
		batch.ExecParams("DELETE FROM "+lastRecordsTable+" WHERE (connector, topic) = ($1, $2) "+
			"AND (partition = $3 OR partition = -1 - $3)", row[:3], nil, nil, nil)
		batch.ExecParams("DELETE FROM "+waitingTable+" WHERE connector = $1 AND "+
			"starts_with(record, $2) AND starts_with(cause, $3)",
			texts(task.Connector, offset.TopicPartition.String()+" ", errLacksValues), nil, nil, nil)
	}
	return s.conn.ExecBatch(ctx, &batch).Close()
}
