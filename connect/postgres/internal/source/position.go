package source

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strings"

	"odradek/connect"
	"odradek/connect/postgres/internal/source/replication"
)

// position is a point in the replication stream: after every transaction whose commit record starts
// before lsn, and part of the way through the transaction that commits at lsn. The zero value means
// that no offset is stored.
type position struct {
	lsn replication.LSN
	// changes counts the processed changes of the transaction at lsn. It includes changes that the
	// settings skip, so it stays valid when the settings change.
	changes int64
	// snapshot is set while a snapshot is unfinished, and cleared with its last row.
	snapshot bool
}

// advance moves p forward and reports whether it moved. It ignores an older position, which a
// server reports while it rereads its WAL.
func (p *position) advance(lsn replication.LSN, changes int64) (moved bool) {
	if moved = lsn > p.lsn || lsn == p.lsn && changes > p.changes; moved {
		p.lsn, p.changes = lsn, changes
	}
	return moved
}

func (p position) offset() map[string]any {
	return map[string]any{"lsn": int64(p.lsn), "changes": p.changes, "snapshot": p.snapshot}
}

// parsePosition decodes a stored offset. It also accepts Debezium's offsets, for which it returns
// the position after the last whole transaction.
// The changes that Debezium has sent after its lsn_commit are therefore repeated.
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
		!strings.EqualFold(fmt.Sprint(offset["snapshot"]), "incremental") &&
		offset["snapshot_completed"] != true && offset["last_snapshot_record"] != true
	return position{replication.LSN(lsn), changes, snapshot}, nil
}

func invalidOffset(cause error) error {
	return connect.Halt(fmt.Errorf("%w; alter or reset the connector's offsets", cause))
}

// offset returns the offset after the current batch, apart from the states of the tables.
func (s *source) offset() connect.SourceOffset {
	offset := s.position.offset()
	s.origin.addTo(offset, s.position)
	if len(s.held) > 0 {
		offset[heldField] = int64(s.earliest(true))
	}
	if s.signals.topic != nil {
		offset[cursorField] = s.signals.cursor.String()
	}
	return connect.SourceOffset{Partition: partition(s.events.Prefix), Offset: offset}
}

func partition(prefix string) map[string]any { return map[string]any{"server": prefix} }

// checkOffsets validates the offsets that an operator sets.
func checkOffsets(values connect.Config, offsets []connect.SourceOffset) error {
	for _, o := range offsets {
		if table, err := decodeTableState(o); err != nil {
			return err
		} else if table != nil || isHidingOffset(o) {
			continue
		}
		if o.Offset != nil && !maps.Equal(o.Partition, partition(topicPrefix(values))) {
			return errors.New(`the partition must be {"server": the value of topic.prefix}`)
		}
		if _, err := parsePosition(o.Offset); err != nil {
			return err
		}
	}
	_, err := loadHiding(hidingRules{}, "", offsets)
	return err
}
