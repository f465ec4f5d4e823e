package catalog

import (
	"fmt"
	"slices"
)

const (
	publishGenerated = "publish_generated_columns = stored"
	// generatedVersion is the first that can publish generated columns, and that requires it for
	// those in a replica identity. Enabling it adds the stored generated columns of all tables to
	// their events. A virtual column cannot be published, so its table cannot use REPLICA IDENTITY
	// FULL.
	generatedVersion = 18_00_00
)

// choosePublishable returns the wanted tables that are safe to list, and adds the others to faults.
// It prefers a root table to its partitions, because the root also covers future partitions.
func choosePublishable(
	s Survey, wanted func(*Table) bool, faults map[Name]error,
) (safe []*Table) {
	decided := map[Name]bool{}
	decide := func(t *Table) {
		if decided[t.Name], faults[t.Name] = true, managedHazard(s, t); faults[t.Name] == nil {
			safe = append(safe, t)
		}
	}
	for _, t := range s.Tables {
		if t.Partitioned && t.Parent == nil && !t.Unlogged && wanted(t) &&
			(s.ViaRoot || managedHazard(s, t) == nil) {
			decide(t)
		}
	}
	for _, t := range s.Tables {
		if !t.Partitioned && !t.Unlogged && !decided[t.Root] && wanted(t) {
			decide(t)
		}
	}
	return safe
}

// managedHazard is like Publication.Hazard, but assumes that the manager publishes generated
// columns where it may.
func managedHazard(s Survey, t *Table) error {
	s.Generated = s.Generated || s.Publication.IsManaged()
	return s.Publication.Hazard(t)
}

// Hazard returns why publishing a table makes its updates and deletes fail, or nil.
func (p Publication) Hazard(table *Table) error {
	const effect = "so publishing it makes UPDATE and DELETE fail"
	for _, t := range append([]*Table{table}, table.Leaves...) {
		switch {
		case !t.HasIdentity && t.Partitioned:
			return fmt.Errorf("no replica identity in %s, %s; add a primary key that is not deferrable, "+
				"or exclude the table", t, effect)
		case !t.HasIdentity:
			return fmt.Errorf("no replica identity in %s, %s; add a primary key that is not deferrable, "+
				"run ALTER TABLE %s REPLICA IDENTITY FULL, or exclude the table", t, effect, t.SQL())
		case p.ServerVersion >= generatedVersion && (t.IdentityGenerated == Virtual ||
			t.IdentityGenerated == Stored && !p.Generated):
			return fmt.Errorf("the replica identity of %s has an unpublished generated column, %s; use a "+
				"key of ordinary columns as the replica identity, or exclude the table", t, effect)
		}
	}
	return nil
}

// needGenerated reports whether any of the tables is safe only with publishGenerated.
func needGenerated(s Survey, tables ...*Table) bool {
	stored := func(t *Table) bool { return t.IdentityGenerated == Stored }
	return s.ServerVersion >= generatedVersion && slices.ContainsFunc(tables,
		func(t *Table) bool { return stored(t) || slices.ContainsFunc(t.Leaves, stored) })
}
