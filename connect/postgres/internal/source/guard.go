package source

import (
	"context"
	"fmt"
	"regexp"
	"slices"

	"odradek/connect/postgres/internal/source/catalog"
)

// plainName matches an entry that spells the names of its tables.
var plainName = regexp.MustCompile(`^(?:[\pL\w.|()^$-]|\\\.|\[\.\])+$`)

// announceLists has the guard publish the new tables that this connector captures.
func (s *source) announceLists(ctx context.Context) {
	if s.snapshotMode == "initial_only" {
		return
	}
	if err := s.publisher.Announce(ctx, s.slot, s.guardLists()); err != nil {
		s.logger.Warn("the guard will not publish new tables before their first row", "cause", err)
	}
}

// guardLists returns the lists for the guard. A migration can copy hidden data to a table that it
// renames or drops before it commits, so a connector that hides any allows only names it spells.
func (s *source) guardLists() catalog.PublicationLists {
	wanted := s.guard && s.publisher.Guards(s.latest.Publication) && s.publicationMode != "no_tables"
	hides := s.hidesColumns() || s.excludesTables() || s.task.HidesFields
	if !s.latest.Publication.IsManaged() || !wanted && !hides {
		return nil
	}
	lists := catalog.PublicationLists{}
	for name, list := range map[string]patterns{
		"schema.include": s.schemas.include, "schema.exclude": s.schemas.exclude,
		"table.include": s.tables.include, "table.exclude": s.tables.exclude,
	} {
		for _, pattern := range list {
			lists[name] = append(lists[name], entryOf(pattern))
		}
	}
	if hides {
		lists["table.allow"] = slices.DeleteFunc(slices.Clone(lists["table.include"]),
			func(entry string) bool { return !wanted || !plainName.MatchString(entry) })
	}
	return lists
}

// reportLateTables reports the new tables that had been written to when they were published. Their
// snapshot has only the rows that remain.
func (s *source) reportLateTables(ctx context.Context) error {
	for _, t := range s.tracked {
		if !t.Late || t.current == nil || !t.current.Published {
			continue
		}
		var written bool
		err := s.readOnly(ctx, func() (err error) {
			written, err = catalog.Written(ctx, s.conn, t.OID)
			return err
		})
		if isConflict(err) {
			continue
		} else if err != nil {
			return fmt.Errorf("check table %s for earlier rows: %w", t.Name, err)
		}
		t.Late = false
		const gap = "a new table was written to before it was published, so rows that were deleted " +
			"by then get no event; to prevent that, install the guard and name the table in " +
			"table.include.list"
		switch {
		case !written:
		case s.isOutbox(t):
			s.task.ReportLoss(t.part(), fmt.Errorf("outbox messages may be missing: %s", gap))
		default:
			s.logger.Warn(gap, "table", t.Name.String())
		}
	}
	return nil
}
