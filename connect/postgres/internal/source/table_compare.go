package source

import (
	"maps"
	"slices"

	"odradek/connect/postgres/internal/source/catalog"
)

// findingKind is a reason why consumers may lack some rows of a table.
type findingKind string

// The kinds of findings.
const (
	tableNew       findingKind = "the table is newly captured"
	tableReplaced  findingKind = "another table has taken the name"
	tableLapsed    findingKind = "the publication omitted changes of the table for a time"
	tableRekeyed   findingKind = "the primary key has changed"
	tableRewritten findingKind = "a change of the columns has set values without events"
	tableAttached  findingKind = "a partition was attached"
	tableDetached  findingKind = "a partition was dropped or detached"
	tableExtended  findingKind = "a column was added with a default"
	tableCompleted findingKind = "columns of unknown types are now sent"
)

// finding is a difference between a table and its stored state.
type finding struct {
	Kind      findingKind
	Partition uint32 // the OID, for tableAttached
}

// Update records the table that now has the name, and returns how it differs. seamless reports that
// a new membership replaced the old one in a single transaction.
func (t *tableState) Update(now *catalog.Table, s catalog.Survey, seamless bool) []finding {
	var findings []finding
	continuous := now.Published && (seamless || slices.ContainsFunc(now.Membership,
		func(oid uint32) bool { return slices.Contains(t.Membership, oid) }))
	t.Lapsed = t.Lapsed || t.Gone != 0 || len(t.Membership) > 0 && !continuous
	switch {
	case t.OID == 0:
		findings, t.Since, t.Lapsed = []finding{{Kind: tableNew}}, s.LSN, false
	case t.OID != now.OID:
		t.FormerKeys = append(t.FormerKeys, formerKey{OID: t.OID, Key: t.Key, Until: s.LSN})
		findings, t.Since, t.Lapsed, t.Jobs = []finding{{Kind: tableReplaced}}, s.LSN, false, nil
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

// Rebase accepts the table's catalog rows as those that the state describes. pg_upgrade keeps a
// table's OID and file, but creates its rows in the publication and in pg_inherits again.
func (t *tableState) Rebase(now *catalog.Table) {
	if t.OID != now.OID {
		return
	}
	if len(t.Membership) > 0 {
		t.Membership = now.Membership
	}
	for _, leaf := range now.Leaves {
		if old, known := t.Leaves[leaf.OID]; known {
			old.Attachment = leaf.Attachment
			t.Leaves[leaf.OID] = old
		}
	}
}

func (t *tableState) compareKey(now *catalog.Table, lsn uint64) []finding {
	former := formerKey{OID: t.OID, Key: t.Key, Until: lsn}
	if !slices.Equal(t.Key.Numbers, now.Key.Numbers) {
		former.By = now.Key.XID
		t.FormerKeys = append(t.FormerKeys, former)
		return []finding{{Kind: tableRekeyed}}
	}
	if !slices.Equal(t.Key.Names, now.Key.Names) || t.Key.Deferrable && !now.Key.Deferrable {
		t.FormerKeys = append(t.FormerKeys, former)
	}
	return nil
}

func (t *tableState) compareRows(now *catalog.Table, s catalog.Survey) (findings []finding) {
	if t.Lapsed && now.Published {
		return []finding{{Kind: tableLapsed}}
	}
	remaining := 0
	for _, leaf := range now.Leaves {
		old, known := t.Leaves[leaf.OID]
		if known {
			remaining++
		}
		switch {
		case known && old.Attachment != leaf.Attachment && !leaf.Listed && leaf == now:
			return []finding{{Kind: tableLapsed}}
		case leaf != now && (known && old.Attachment != leaf.Attachment || !known && !leaf.Original):
			findings = append(findings, finding{tableAttached, leaf.OID})
		// TRUNCATE and VACUUM FULL change only the file.
		case known && old.File != leaf.File && old.Definition != leaf.Definition,
			!t.Generated && now.HasStored && s.Generated:
			return []finding{{Kind: tableRewritten}}
		}
	}
	if redefines(t.Columns, now.Columns) || redefines(t.Labels, now.Labels) {
		return []finding{{Kind: tableRewritten}}
	}
	if remaining < len(t.Leaves) {
		findings = append(findings, finding{Kind: tableDetached})
	}
	numbers := slices.Collect(maps.Values(t.Columns))
	if len(numbers) > 0 && now.LastDefaulted() > slices.Max(numbers) {
		findings = append(findings, finding{Kind: tableExtended})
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
