package sink

import (
	"context"
	"encoding/base64"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
)

const (
	offsetsTable  = "odradek_connect_offsets"
	createOffsets = "CREATE TABLE IF NOT EXISTS " + offsetsTable + " (connector text, topic text, " +
		"partition integer, topic_id text NOT NULL, next_offset bigint NOT NULL, " +
		"PRIMARY KEY (connector, topic, partition))"

	setOffset = "INSERT INTO " + offsetsTable + ` AS stored VALUES ($1, $2, $3, $4, $5)
		ON CONFLICT (connector, topic, partition) DO UPDATE SET topic_id = $4, next_offset = `
	// resumeOffset returns a partition's stored offset. If there is none, it stores the group's
	// offset. If the stored offset belongs to a deleted topic of the same name, it is reset to -1.
	// Because the statement is a write, it waits for any commit of the previous task that is still in
	// flight.
	resumeOffset = setOffset + `CASE WHEN stored.topic_id IN ($4, '') OR $4 = ''
		THEN stored.next_offset ELSE -1 END RETURNING next_offset`
	advanceOffset = "UPDATE " + offsetsTable + ` SET next_offset = $6
		WHERE (connector, topic, partition, topic_id, next_offset) = ($1, $2, $3, $4, $5)`
)

// positions maps partitions to the offset of their next record.
type positions map[connect.TopicPartition]int64

// offsetStore tracks the rows of the offsets table for one assignment.
type offsetStore struct {
	*session
	connector string
	stored    map[connect.TopicPartition]connect.SinkOffset
}

// offsetRow returns the columns of the offsets table. An unknown topic ID is empty.
func offsetRow(connector string, o connect.SinkOffset) []any {
	id := ""
	if o.TopicID != [16]byte{} {
		id = base64.RawURLEncoding.EncodeToString(o.TopicID[:])
	}
	return []any{connector, o.Topic, o.Partition, id, o.Offset}
}

func (s *offsetStore) resume(ctx context.Context, offsets []connect.SinkOffset) error {
	var batch pgconn.Batch
	for _, o := range offsets {
		batch.ExecParams(resumeOffset, texts(offsetRow(s.connector, o)...), nil, nil, nil)
	}
	results, err := s.conn.ExecBatch(ctx, &batch).ReadAll()
	if err != nil {
		return fmt.Errorf("read %s: %w", offsetsTable, err)
	}
	s.stored = map[connect.TopicPartition]connect.SinkOffset{}
	for i, result := range results {
		if offsets[i].Offset, err = strconv.ParseInt(string(result.Rows[0][0]), 10, 64); err != nil {
			return fmt.Errorf("read %s: %w", offsetsTable, err)
		}
		s.stored[offsets[i].TopicPartition] = offsets[i]
	}
	return nil
}

// begin starts a transaction that advances the offsets. It fails if another task has changed them.
func (s *offsetStore) begin(ctx context.Context, next positions) error {
	var batch pgconn.Batch
	var partitions []connect.TopicPartition
	batch.ExecParams("BEGIN ISOLATION LEVEL READ COMMITTED", nil, nil, nil, nil)
	for partition, offset := range next {
		partitions = append(partitions, partition)
		arguments := append(offsetRow(s.connector, s.stored[partition]), offset)
		batch.ExecParams(advanceOffset, texts(arguments...), nil, nil, nil)
	}
	results, err := s.conn.ExecBatch(ctx, &batch).ReadAll()
	if err != nil {
		return fmt.Errorf("update %s: %w", offsetsTable, err)
	}
	for i, partition := range partitions {
		if results[i+1].CommandTag.RowsAffected() != 1 {
			return fmt.Errorf("another task or an operator changed the offset of %s in %s; "+
				"this task continues from there after a restart", partition, offsetsTable)
		}
	}
	return nil
}

func (s *offsetStore) committed(next positions) {
	for partition, offset := range next {
		o := s.stored[partition]
		o.Offset = offset
		s.stored[partition] = o
	}
}

// alterOffsets implements Plugin.AlterSinkOffsets, in one transaction.
func alterOffsets(ctx context.Context, task *connect.Task, offsets []connect.SinkOffset) error {
	o, err := parseOptions(task.Config)
	if err != nil {
		return err
	}
	s, err := openSession(ctx, o, task.Access)
	if err != nil {
		return err
	}
	defer s.close()
	var batch pgconn.Batch
	if offsets == nil {
		batch.ExecParams("DELETE FROM "+offsetsTable+" WHERE connector = $1",
			texts(task.Connector), nil, nil, nil)
	}
	for _, offset := range offsets {
		batch.ExecParams(setOffset+"$5", texts(offsetRow(task.Connector, offset)...), nil, nil, nil)
	}
	return s.conn.ExecBatch(ctx, &batch).Close()
}
