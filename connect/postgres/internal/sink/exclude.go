package sink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// After a typo or a rename, field.exclude.list lets its data pass under another name. So each field
// is vetted before it gets a column, and before its first write to an existing one.

const optionalExclusions = "field.exclude.optional.list"

const (
	// findOwners returns a row if any topic has had an excluded field, with whether only others have.
	findOwners = "SELECT bool_and(topic <> $2) FROM " + routesTable +
		" WHERE connector = $1 AND history::jsonb -> 'Excluded' ? $3 HAVING count(*) > 0"
	// findTopic finds a topic of the connector, by its name before or after transforms.
	findTopic = "SELECT FROM " + offsetsTable + " WHERE (connector, topic) = ($1, $2) UNION ALL " +
		"SELECT FROM " + routesTable + " WHERE connector = $1 AND " +
		"CASE WHEN target <> '' THEN origin::json ->> 'Topic' = $2 END"
	findColumn = "SELECT FROM pg_attribute WHERE attname = $1 AND attrelid >= 16384"
)

// exclusionEntry is an element of field.exclude.list.
type exclusionEntry struct {
	topic, field string // topic is empty for all topics
	optional     bool
}

func parseExclusions(entries, optional []string) (parsed []exclusionEntry) {
	for _, entry := range entries {
		e := exclusionEntry{field: entry, optional: slices.Contains(optional, entry)}
		if topic, field, qualified := strings.Cut(entry, ":"); qualified {
			e.topic, e.field = topic, field
		}
		parsed = append(parsed, e)
	}
	return parsed
}

// covers accepts the name of a topic both before and after transforms.
func (e exclusionEntry) covers(consumed, routed string) bool {
	return e.topic == "" || e.topic == consumed || e.topic == routed
}

// vetting has the fields that were found not to be the data that Entries exclude.
type vetting struct {
	Entries, Fields []string `json:",omitempty"`
}

// fieldsFor returns nil if the entries have changed since.
func (v *vetting) fieldsFor(entries []string) []string {
	if v == nil || !slices.Equal(v.Entries, entries) {
		return nil
	}
	return v.Fields
}

func (c *change) findExclusions(consumed string, o *options) {
	for _, e := range o.exclusions {
		switch {
		case o.include != nil, !e.covers(consumed, c.origin.Topic):
		case c.has(e.field):
			c.excluded = append(c.excluded, e.field)
		case !e.optional:
			c.unexcluded = append(c.unexcluded, e)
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

// vetNewColumns must precede the creation of columns.
func (w *writer) vetNewColumns(ctx context.Context, r *route) error {
	for _, k := range w.change.key {
		if !r.table.exists() && slices.Contains(w.change.excluded, k.name) {
			return fmt.Errorf("the field %.80q of field.exclude.list is part of the key, which is always "+
				"written; choose another key, remove the entry, or create %s yourself", k.name, r.table.name)
		}
	}
	return w.vet(ctx, r, true)
}

// vetFields vets the fields that a route has not written yet, and reports whether its history has
// changed. A route from release 0.4 adopts its fields, because it has written them already.
func (w *writer) vetFields(ctx context.Context, r *route) (noted bool, _ error) {
	c, past := &w.change, r.history.Vetted
	if w.exclude == nil || w.include != nil {
		if past == nil {
			r.history.Vetted = &vetting{}
		}
		return past == nil, nil
	}
	if !r.saved && past == nil {
		r.history.Vetted = &vetting{} // or it would look like a route from release 0.4
	}
	if c.action == deleteRow || !r.vettedShape.update(c.values, 0) {
		return false, nil
	}
	own := past.fieldsFor(w.exclude)
	added := without(names(slices.DeleteFunc(slices.Clone(c.values), unbound)), own)
	if len(added) == 0 {
		return false, nil
	}
	if err := w.send(ctx); err != nil {
		return false, err
	}
	routes, err := w.routesTo(ctx, r.table)
	if err != nil {
		return false, err
	}
	unvetted := added
	for _, other := range routes {
		if other.Topic == r.Topic {
			unvetted = without(unvetted, other.history.Vetted.fieldsFor(w.exclude))
		}
	}
	if len(unvetted) > 0 {
		err = w.vet(ctx, r, false)
	}
	if _, doubtful := errors.AsType[doubtError](err); doubtful && r.saved && past == nil {
		w.task.Logger.Warn("continuing to write the fields that release 0.4 wrote",
			"table", r.table.name, "doubt", err)
	} else if err != nil {
		return false, err
	}
	r.history.Vetted = &vetting{w.exclude, slices.Concat(own, added)}
	return true, nil
}

func without(all, removed []string) []string {
	return slices.DeleteFunc(slices.Clone(all),
		func(name string) bool { return slices.Contains(removed, name) })
}

// doubtError means that a field may have excluded data.
type doubtError struct{ error }

func doubt(format string, arguments ...any) error {
	return doubtError{fmt.Errorf(format, arguments...)}
}

// vet fails if the current change may have excluded data among its values.
func (w *writer) vet(ctx context.Context, r *route, creating bool) error {
	if err := w.checkQualifiers(ctx, r); err != nil {
		return err
	}
	for _, e := range w.change.unexcluded {
		if explained, err := w.explainsAbsence(ctx, r, e, creating); err != nil {
			return err
		} else if !explained {
			return doubt("the record lacks the field %.80q of field.exclude.list, and may have its "+
				"data under another name; correct the entry, write it as TOPIC:FIELD, or also list it in %s",
				e.field, optionalExclusions)
		}
	}
	return nil
}

// checkQualifiers fails if an entry excludes one of the values from an unknown topic.
func (w *writer) checkQualifiers(ctx context.Context, r *route) error {
	for _, e := range w.exclusions {
		written := slices.ContainsFunc(w.change.values, func(v cell) bool { return v.name == e.field })
		if !written || e.optional || w.include != nil {
			continue
		}
		if known, err := w.exists(ctx, findTopic, w.task.Connector, e.topic); err != nil {
			return err
		} else if !known {
			return doubt("field.exclude.list has %.80q for the topic %.250q, which the connector "+
				"has not read, and may mean %s; correct the entry, or also list it in %s",
				e.field, e.topic, r.origin.Topic, optionalExclusions)
		}
	}
	return nil
}

// explainsAbsence reports whether a typo and a rename are unlikely. An existing column needs less
// evidence than a new one, because its creator meant it to be written.
func (w *writer) explainsAbsence(
	ctx context.Context, r *route, e exclusionEntry, creating bool,
) (bool, error) {
	c := &w.change
	if slices.ContainsFunc(c.values, func(v cell) bool { return strings.EqualFold(v.name, e.field) }) {
		return false, nil
	}
	typed := slices.ContainsFunc(c.values, func(v cell) bool { return v.Schema != nil })
	// A flat record without a schema may omit any field, so an absence is no sign of a rename.
	sparse := !c.regular && !typed
	mayBeAbsent := !creating && (sparse || isMetadata(e.field))
	similar := slices.ContainsFunc(c.values, func(v cell) bool { return resembles(v.name, e.field) })
	if mayBeAbsent && !similar {
		return true, nil
	}
	owners, err := w.query(ctx, findOwners, w.task.Connector, r.Topic, e.field)
	switch {
	case err != nil:
		return false, err
	case len(owners) > 0:
		return mayBeAbsent || (owners[0].flag(0) && e.topic == ""), nil
	case creating || mayBeAbsent:
		return false, nil
	}
	return w.exists(ctx, findColumn, e.field)
}

var withoutSeparators = strings.NewReplacer("_", "", "-", "", " ", "")

// resembles reports whether two names differ only in case, separators and one slip: a letter that
// is added, replaced or exchanged with the next. A digit is no slip, because fields are numbered.
func resembles(a, b string) bool {
	a = withoutSeparators.Replace(strings.ToLower(a))
	b = withoutSeparators.Replace(strings.ToLower(b))
	if max(len(a), len(b)) < 3 {
		return a == b
	}
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	exchanged := len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
	return (exchanged || max(len(a), len(b)) <= 1) && !strings.ContainsAny(a+b, "0123456789")
}
