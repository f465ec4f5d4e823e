package sink

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// findOwners returns a row if only other topics of the connector have had an excluded field.
const findOwners = "SELECT FROM " + routesTable +
	" WHERE connector = $1 AND history::jsonb -> 'Excluded' ? $3 HAVING bool_and(topic <> $2)"

func (c *change) findExclusions(topic string, o *options) {
	for _, entry := range o.exclude {
		prefix, field, qualified := strings.Cut(entry, ":")
		if !qualified {
			field = entry
		}
		switch {
		case o.include != nil, qualified && prefix != topic:
		case c.has(field):
			c.excluded = append(c.excluded, field)
		default:
			c.unexcluded = append(c.unexcluded, field)
		}
	}
}

// noteExclusions reports whether a change is the first with one of the excluded fields.
func (h *history) noteExclusions(c *change) bool {
	known := len(h.Excluded)
	for _, field := range c.excluded {
		if !slices.Contains(h.Excluded, field) {
			h.Excluded = append(h.Excluded, field)
		}
	}
	return len(h.Excluded) > known
}

// checkExclusions must precede the creation of columns. After a typo or a rename, one of them would
// be for the excluded data.
func (w *writer) checkExclusions(ctx context.Context, r *route) error {
	for _, field := range w.change.unexcluded {
		foreign, err := w.exists(ctx, findOwners, w.task.Connector, r.Topic, field)
		if err != nil {
			return err
		}
		otherCase := slices.ContainsFunc(w.change.values,
			func(v cell) bool { return strings.EqualFold(v.name, field) })
		if !foreign || otherCase || slices.Contains(w.exclude, r.origin.Topic+":"+field) {
			return fmt.Errorf("the record lacks the field %.80q of field.exclude.list, and may have its "+
				"data under another name; correct the entry, write it as TOPIC:FIELD, or create the new "+
				"columns of %s yourself", field, r.table.name)
		}
	}
	return nil
}
