package source

import (
	"context"
	"fmt"

	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/publication"
)

// announceLists has the guard publish the new tables that this connector captures.
func (s *source) announceLists(ctx context.Context) {
	if s.snapshotMode == "initial_only" {
		return
	}
	var lists publication.Lists
	if s.guard && s.publisher.Guards(s.latest.Publication) && s.publicationMode != "no_tables" {
		lists = publication.Lists{}
		for name, list := range map[string]patterns{
			"schema.include": s.schemas.include, "schema.exclude": s.schemas.exclude,
			"table.include": s.tables.include, "table.exclude": s.tables.exclude,
		} {
			for _, pattern := range list {
				lists[name] = append(lists[name], entryOf(pattern))
			}
		}
	}
	if err := s.publisher.Announce(ctx, s.slot, lists); err != nil {
		s.logger.Warn("the guard will not publish new tables before their first row", "cause", err)
	}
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
			"by then get no event; the guard of publication.guard prevents that"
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
