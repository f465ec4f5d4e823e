package source

import (
	"cmp"
	"errors"
	"maps"

	"odradek/connect"
	"odradek/connect/postgres/internal/source/replication"
)

// position follows every transaction whose commit record starts before lsn, and the first changes
// of the one that commits at lsn. The zero value means that no offset is stored.
type position struct {
	lsn replication.LSN
	// changes includes those that the settings skip, so it stays valid when the settings change.
	changes int64
	// snapshot is set until the last row of a snapshot.
	snapshot bool
}

// advance never moves backwards: a server that rereads its WAL reports older positions.
func (p *position) advance(lsn replication.LSN, changes int64) (moved bool) {
	if moved = lsn > p.lsn || lsn == p.lsn && changes > p.changes; moved {
		p.lsn, p.changes = lsn, changes
	}
	return moved
}

func (p position) offset() map[string]any {
	return map[string]any{"lsn": int64(p.lsn), "changes": p.changes, "snapshot": p.snapshot}
}

// parsePosition also accepts Debezium's offsets, and resumes after their last whole transaction.
func parsePosition(offset map[string]any) (position, error) {
	if offset == nil {
		return position{}, nil
	}
	lsn, _ := cmp.Or(offset["lsn_commit"], offset["lsn"]).(int64)
	changes, isInteger := cmp.Or[any](offset["changes"], int64(0)).(int64)
	if lsn <= 0 || changes < 0 || !isInteger {
		return position{}, errors.New(`an offset needs a positive integer "lsn", ` +
			`and "changes" must be a non-negative integer`)
	}
	snapshot := offset["snapshot"] != nil && offset["snapshot"] != false &&
		offset["snapshot_completed"] != true && offset["last_snapshot_record"] != true
	return position{replication.LSN(lsn), changes, snapshot}, nil
}

func partition(prefix string) map[string]any { return map[string]any{"server": prefix} }

// checkOffsets validates the offsets that an operator sets.
func checkOffsets(values connect.Config, offsets []connect.SourceOffset) error {
	for _, o := range offsets {
		if o.Offset != nil && !maps.Equal(o.Partition, partition(values.String("topic.prefix"))) {
			return errors.New(`the partition must be {"server": the value of topic.prefix}`)
		}
		if _, err := parsePosition(o.Offset); err != nil {
			return err
		}
	}
	return nil
}
