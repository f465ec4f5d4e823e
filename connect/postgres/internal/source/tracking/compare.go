package tracking

import (
	"maps"
	"slices"

	"odradek/connect/postgres/internal/source/catalog"
)

// Kind is a reason why consumers may lack some rows of a table.
type Kind string

// The kinds of findings.
const (
	New       Kind = "the table is newly captured"
	Replaced  Kind = "another table has taken the name"
	Lapsed    Kind = "the publication omitted changes of the table for a time"
	Rekeyed   Kind = "the primary key has changed"
	Rewritten Kind = "a change of the columns has set values without events"
	Attached  Kind = "a partition was attached"
)

// Finding is a difference between a table and its stored state.
type Finding struct {
	Kind      Kind
	Partition uint32 // the OID, for Attached
}

// Update records the table that now has the name, and returns how it differs. seamless reports that
// a new membership replaced the old one in a single transaction.
func (t *Table) Update(now *catalog.Table, s catalog.Survey, seamless bool) []Finding {
	var findings []Finding
	continuous := now.Published && (seamless || slices.ContainsFunc(now.Membership,
		func(oid uint32) bool { return slices.Contains(t.Membership, oid) }))
	t.Lapsed = t.Lapsed || t.Gone != 0 || len(t.Membership) > 0 && !continuous
	switch {
	case t.OID == 0:
		findings, t.Since, t.Lapsed = []Finding{{Kind: New}}, s.LSN, false
	case t.OID != now.OID:
		t.FormerKeys = append(t.FormerKeys, FormerKey{OID: t.OID, Key: t.Key, Until: s.LSN})
		findings, t.Since, t.Lapsed, t.Jobs = []Finding{{Kind: Replaced}}, s.LSN, false, nil
	default:
		findings = append(t.compareKey(now, s.LSN), t.compareRows(now, s)...)
	}
	var replaced []string
	if t.Labels = now.Labels; t.OID != now.OID || t.Columns == nil {
		replaced = slices.Sorted(maps.Keys(t.Columns))
		t.Columns = map[string]int{}
	}
	maps.Copy(t.Columns, now.Columns)
	t.RememberColumns(replaced)
	t.OID, t.Root, t.Gone, t.Key, t.Membership = now.OID, now.Root, 0, now.Key, nil
	t.Generated = now.HasStored && s.Generated
	if now.Published {
		t.Membership, t.Lapsed = now.Membership, false
	}
	t.Leaves = map[uint32]catalog.Storage{}
	for _, leaf := range now.Leaves {
		t.Leaves[leaf.OID] = leaf.Storage
	}
	return findings
}

func (t *Table) compareKey(now *catalog.Table, lsn uint64) []Finding {
	former := FormerKey{OID: t.OID, Key: t.Key, Until: lsn}
	if !slices.Equal(t.Key.Numbers, now.Key.Numbers) {
		former.By = now.Key.XID
		t.FormerKeys = append(t.FormerKeys, former)
		return []Finding{{Kind: Rekeyed}}
	}
	if !slices.Equal(t.Key.Names, now.Key.Names) || t.Key.Deferrable && !now.Key.Deferrable {
		t.FormerKeys = append(t.FormerKeys, former)
	}
	return nil
}

func (t *Table) compareRows(now *catalog.Table, s catalog.Survey) (findings []Finding) {
	if t.Lapsed && now.Published {
		return []Finding{{Kind: Lapsed}}
	}
	for _, leaf := range now.Leaves {
		old, known := t.Leaves[leaf.OID]
		switch {
		case known && old.Attachment != leaf.Attachment && !leaf.Listed && leaf == now:
			return []Finding{{Kind: Lapsed}}
		case leaf != now && (known && old.Attachment != leaf.Attachment || !known && !leaf.Original):
			findings = append(findings, Finding{Attached, leaf.OID})
		// TRUNCATE and VACUUM FULL change only the file.
		case known && old.File != leaf.File && old.Definition != leaf.Definition,
			!t.Generated && now.HasStored && s.Generated:
			return []Finding{{Kind: Rewritten}}
		}
	}
	if redefines(t.Columns, now.Columns) || redefines(t.Labels, now.Labels) {
		return []Finding{{Kind: Rewritten}}
	}
	return findings
}

// redefines reports whether a key of both maps has different values in them.
func redefines[K, V comparable](old, now map[K]V) bool {
	for key, value := range now {
		if former, known := old[key]; known && former != value {
			return true
		}
	}
	return false
}
