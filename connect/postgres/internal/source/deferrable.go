package source

import (
	"slices"

	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/replication"
)

// overlapBytesMax bounds the rows that one transaction's overlaps keep.
const overlapBytesMax = 32 << 20

// overlaps follows the rows that a transaction writes to a table with a deferrable primary key.
// Several rows can then share a key for a time, and the delete event of one removes the others from
// a consumer's copy. Such a table has REPLICA IDENTITY FULL, so old rows are complete.
type overlaps struct {
	keys    map[string]*occupants // nil if the rows could not be followed
	columns []catalog.Column
}

// occupants are the rows that the transaction has written under one key.
type occupants struct {
	rows [][]replication.Cell
	// complete reports that the key's row from before the transaction has been changed or deleted, so
	// no unknown row has the key.
	complete bool
}

// followOverlaps must see every change of the transaction, even one that an earlier task sent. If
// the change vacates a key, it returns the row that still has the key, or that it cannot know.
func (t *transaction) followOverlaps(
	r *relation, m *replication.Message,
) (survivor []replication.Cell, unknown bool) {
	if t.overlaps == nil {
		t.overlaps = map[uint32]*overlaps{}
	}
	o := t.overlaps[r.oid]
	if o == nil || m.Kind == replication.Truncate {
		o = &overlaps{map[string]*occupants{}, r.columns}
		t.overlaps[r.oid] = o
	}
	m.FillUnchanged()
	before, after := keyOf(m.Old, r.key), keyOf(m.New, r.key)
	vacates := before != "" && before != after
	t.overlapBytes += m.Size + cellBytes*(len(m.New)+2)
	if o.keys == nil || t.overlapBytes > overlapBytesMax || !slices.Equal(o.columns, r.columns) {
		o.keys = nil
		return nil, vacates
	}
	if before != "" {
		old := o.at(before)
		i := slices.IndexFunc(old.rows,
			func(row []replication.Cell) bool { return slices.Equal(row, m.Old) })
		if old.complete = old.complete || i < 0; i >= 0 {
			old.rows = slices.Delete(old.rows, i, i+1)
		}
		if vacates && len(old.rows) > 0 {
			survivor = old.rows[len(old.rows)-1]
		}
		unknown = vacates && survivor == nil && !old.complete
	}
	if after != "" {
		o.at(after).rows = append(o.at(after).rows, slices.Clone(m.New))
	}
	return survivor, unknown
}

func (o *overlaps) at(key string) *occupants {
	if o.keys[key] == nil {
		o.keys[key] = &occupants{}
	}
	return o.keys[key]
}

func (r *relation) deferrable() bool {
	return r.identity == 'f' && r.primary != nil && r.primary.Deferrable
}

// restoreSurvivor follows the records of a change with the row, if any, that keeps its old key.
func (s *source) restoreSurvivor(r *relation, m *replication.Message) error {
	survivor, unknown := s.transaction.followOverlaps(r, m)
	if survivor != nil {
		return s.emit(r, &replication.Message{Kind: replication.Insert, LSN: m.LSN, New: survivor})
	}
	if t := r.table; unknown && t.OID == r.oid {
		const reason = "rows may have shared a deferrable key"
		if s.hidesAny(r.events, r.key) {
			s.enqueue(t, snapshotJob{Reason: reason})
			return nil
		}
		if !slices.ContainsFunc(t.Jobs, func(j *snapshotJob) bool { return j.Reason == reason }) {
			t.Jobs = append(t.Jobs, &snapshotJob{
				Reason: reason, Requested: true, jobProgress: jobProgress{Scanned: true}})
		}
		for _, job := range t.Jobs {
			if job.Reason == reason {
				job.Revisit(columnTexts(m.Old, r.key))
			}
		}
		s.schedule(t)
	}
	return nil
}
