package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
)

const (
	// managedComment marks a publication that a connector may extend even if
	// publication.autocreate.mode is not set.
	managedComment = "Created by the Odradek PostgreSQL source"
	// maxNamedTables bounds the table names in one message.
	maxNamedTables = 10
)

// publish creates or extends the publication. It never removes a table, because connectors can
// share a publication.
func (s *source) publish(ctx context.Context, slotExists bool) error {
	publication, err := catalog.ReadPublication(ctx, s.conn, s.publication)
	if err != nil {
		return fmt.Errorf("read publication %q: %w", s.publication, err)
	}
	tables, err := catalog.ReadTables(ctx, s.conn, s.publication)
	switch {
	case err != nil:
		return fmt.Errorf("list the tables: %w", err)
	case publication.Exists:
		return s.extendPublication(ctx, publication, tables)
	case slotExists:
		return fmt.Errorf("publication %q does not exist; %s", s.publication, s.publicationRemedy())
	}
	return s.createPublication(ctx, tables)
}

func (s *source) publicationRemedy() string {
	return "a publication must be older than the slot's changes: correct publication.name, or " +
		s.dropRemedy() + " and " + resetRemedy
}

func (s *source) createPublication(ctx context.Context, tables []catalog.Table) error {
	var members string
	switch s.publicationMode {
	case "disabled":
		return fmt.Errorf("publication %q does not exist; create it, "+
			"or set publication.autocreate.mode=filtered", s.publication)
	case "all_tables":
		unsafe := slices.DeleteFunc(tables,
			func(t catalog.Table) bool { return t.HasIdentity || t.Partitioned })
		if len(unsafe) > 0 {
			return fmt.Errorf("%w with publication.autocreate.mode=filtered", identityError(unsafe))
		}
		s.logger.Warn("publishing all tables: each future table needs a primary key or a replica "+
			"identity, or PostgreSQL rejects its updates and deletes", "publication", s.publication)
		members = " FOR ALL TABLES"
	case "filtered":
		safe, unsafe := s.unpublished(tables, s.viaRoot)
		if len(unsafe) > 0 {
			return identityError(unsafe)
		}
		if len(safe) == 0 {
			return errors.New("no table matches the schema and table lists; " +
				"table.include.list must match whole names such as public.orders")
		}
		members = " FOR TABLE " + targets(safe)
	}
	name := connection.Quote(s.publication)
	sql := fmt.Sprintf("CREATE PUBLICATION %s%s WITH (publish_via_partition_root = %t)",
		name, members, s.viaRoot)
	err := s.exec(ctx, fmt.Sprintf("%s; COMMENT ON PUBLICATION %s IS '%s'", sql, name, managedComment))
	return s.publicationError(err, sql)
}

func (s *source) extendPublication(
	ctx context.Context, publication catalog.Publication, tables []catalog.Table,
) error {
	if s.viaRoot && !publication.ViaRoot {
		return fmt.Errorf("publish.via.partition.root differs from the existing publication; run "+
			"ALTER PUBLICATION %s SET (publish_via_partition_root)", connection.Quote(s.publication))
	}
	safe, unsafe := s.unpublished(tables, publication.ViaRoot)
	resuming := s.position.lsn != 0
	switch managed := s.explicitMode || publication.Comment == managedComment; {
	case publication.AllTables || len(safe)+len(unsafe) == 0:
		return nil
	case s.publicationMode != "filtered" || !managed:
		s.logger.Warn("tables outside the publication are not captured; add them to it",
			"publication", s.publication, "tables", names(append(safe, unsafe...)))
		return nil
	case len(unsafe) > 0 && !resuming:
		return identityError(unsafe)
	case len(unsafe) > 0: // a new table must not stop the capture of the others
		s.logger.Warn("some tables are not captured", "reason", identityError(unsafe))
	}
	if len(safe) == 0 {
		return nil
	}
	if resuming && !s.position.snapshot && s.snapshotMode != "always" {
		s.logger.Warn("publishing new tables; restart once with snapshot.mode=always "+
			"to send their existing rows", "tables", names(safe))
	}
	sql := "ALTER PUBLICATION " + connection.Quote(s.publication) + " ADD TABLE " + targets(safe)
	return s.publicationError(s.exec(ctx, sql), sql)
}

// unpublished returns the captured tables that the publication lacks. The unsafe ones have no
// replica identity, so publishing them would make UPDATE and DELETE fail. It prefers a root table
// to its partitions, because the root also covers future partitions.
func (s *source) unpublished(tables []catalog.Table, viaRoot bool) (safe, unsafe []catalog.Table) {
	lacksIdentity, covered := map[catalog.Name]bool{}, map[catalog.Name]bool{}
	for _, t := range tables {
		lacksIdentity[t.Root] = lacksIdentity[t.Root] || !t.HasIdentity
	}
	add := func(t catalog.Table, hasIdentity bool) {
		switch {
		case t.Listed || t.Published:
		case hasIdentity:
			safe = append(safe, t)
		default:
			unsafe = append(unsafe, t)
		}
	}
	for _, t := range tables {
		if t.Partitioned && t.Name == t.Root && s.captures(t.Name, t.Root) &&
			(viaRoot || !lacksIdentity[t.Root]) {
			covered[t.Root] = true
			add(t, !lacksIdentity[t.Root])
		}
	}
	for _, t := range tables {
		if !t.Partitioned && !covered[t.Root] && s.captures(t.Name, t.Root) {
			add(t, t.HasIdentity)
		}
	}
	return safe, unsafe
}

func identityError(tables []catalog.Table) error {
	remedy := "add a primary key, run ALTER TABLE " + tables[0].SQL() + " REPLICA IDENTITY FULL"
	if tables[0].Partitioned {
		remedy = "add a primary key that is the replica identity of every partition"
	}
	return fmt.Errorf("no replica identity in %s, so publishing would make UPDATE and DELETE fail; "+
		"%s, or exclude the table", names(tables), remedy)
}

func (s *source) publicationError(err error, sql string) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("set up publication %q: %w", s.publication,
		advise(err, insufficientPrivilege, "as a superuser, run "+sql))
}

func targets(tables []catalog.Table) string {
	var list []string
	for _, t := range tables {
		list = append(list, t.Target())
	}
	return strings.Join(list, ", ")
}

func names(tables []catalog.Table) string {
	var list []string
	for _, t := range tables[:min(len(tables), maxNamedTables)] {
		list = append(list, t.String())
	}
	if more := len(tables) - len(list); more > 0 {
		list = append(list, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(list, ", ")
}
