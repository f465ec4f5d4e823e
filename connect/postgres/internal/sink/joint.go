package sink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"odradek/connect/postgres/internal/connection"
)

var errCascades = errors.New("the change would cascade to rows that the source has not changed, " +
	"which a foreign key with NO ACTION avoids")

// attempt runs apply after the queued statements. If it fails, attempt undoes its effects and
// returns the cause, and the transaction can continue.
func (w *writer) attempt(ctx context.Context, apply func() error) (cause, err error) {
	if err := w.send(ctx); err != nil {
		return nil, err
	}
	if err := w.exec(ctx, "SAVEPOINT attempt"); err != nil {
		return nil, err
	}
	switch cause = apply(); {
	case cause == nil:
		return nil, w.exec(ctx, "RELEASE attempt")
	case affectsSession(cause) || hasState(cause, lockTimeout):
		return nil, cause
	}
	return cause, w.exec(ctx, "ROLLBACK TO attempt; RELEASE attempt")
}

// applyJointly applies changes of distinct rows in one statement, at whose end the server checks
// foreign keys and deferrable constraints.
//
// The server checks other unique constraints after each row, so rows cannot swap values. With
// reinsert, rows are deleted and inserted instead, where no trigger or cascade can observe it.
// Elsewhere, swapped values keep waiting until the constraint is deferrable. So does a reused value
// under both ON UPDATE CASCADE and an ON DELETE action or a trigger.
func (w *writer) applyJointly(ctx context.Context, changes []*rowChange, reinsert bool) error {
	groups, err := groupChanges(changes)
	if err != nil {
		return err
	}
	var steps []string
	var arguments []any
	// The main query reads the deletes, so that they run first. The other steps run after it.
	deleted, cascades, ambiguous := []string{"0"}, []string{"false"}, []string{"false"}
	for _, g := range groups {
		rows := toJSON(g.rows)
		g.reinsert = reinsert && !g.table.hasTriggers && !g.table.cascades() && !g.table.isView()
		if g.Guarded { // the lock excludes new children, which the statement's snapshot would miss
			if err := w.run(ctx, "SELECT FROM "+g.table.name+" t, "+g.inputFrom(1)+" WHERE "+
				g.match()+" FOR UPDATE OF t", rows); err != nil {
				return err
			}
			cascades = append(cascades, g.cascadeChecks(groups)...)
		}
		steps, arguments = append(steps, g.steps()...), append(arguments, rows)
		if g.Action == "delete" || g.reinsert && g.Action != "insert" {
			deleted = append(deleted, "(SELECT count(*) FROM "+g.step("deleted")+")")
		}
		if g.Action != "insert" && g.keys > 0 && g.table.keys != nil {
			ambiguous = append(ambiguous, "EXISTS (SELECT FROM "+g.table.name+" t, "+g.input()+
				" WHERE "+g.match()+" GROUP BY w.v HAVING count(*) > 1)")
		}
	}
	result, err := w.query(ctx, "WITH "+list(steps)+" SELECT "+strings.Join(deleted, " + ")+", "+
		strings.Join(cascades, " OR ")+", "+strings.Join(ambiguous, " OR "), arguments...)
	switch {
	case err != nil:
		return err
	case result[0].flag(2):
		return errAmbiguousKey
	case result[0].flag(1):
		return errCascades
	}
	return nil
}

// group is changes with the same table, action and columns. Its rows are one JSON parameter.
type group struct {
	*rowChange // the first one
	parameter  int
	// columns begins with the key, which has the given number of columns.
	columns  []*column
	keys     int
	rows     [][]*string
	reinsert bool
	// inspected means that a cascade check reads the rows that the group writes.
	inspected bool
}

func groupChanges(changes []*rowChange) (groups []*group, _ error) {
	byShape := map[string]*group{}
	guarded := slices.ContainsFunc(changes, func(c *rowChange) bool { return c.Guarded })
	for _, c := range changes {
		names := append(slices.Sorted(maps.Keys(c.Key)), slices.Sorted(maps.Keys(c.Values))...)
		shape := fmt.Sprintf("%s %s %t %d %q", c.table.name, c.Action, c.Guarded, len(c.Key), names)
		g := byShape[shape]
		if g == nil {
			g = &group{rowChange: c, parameter: len(groups) + 1, keys: len(c.Key), inspected: guarded}
			for _, name := range names {
				if g.columns = append(g.columns, c.table.byName[name]); c.table.byName[name] == nil {
					return nil, fmt.Errorf("a row in %s has the missing column %q; add the column, or "+
						"delete that row", waitingTable, name)
				}
			}
			byShape[shape], groups = g, append(groups, g)
		}
		values := make([]*string, len(names))
		for i, name := range names {
			values[i] = cmp.Or(c.Key[name], c.Values[name])
		}
		g.rows = append(g.rows, values)
	}
	return groups, nil
}

// step names one of the group's common table expressions.
func (g *group) step(name string) string { return fmt.Sprint("odradek_", name, g.parameter) }

// input is the FROM item for the group's rows.
func (g *group) input() string { return g.inputFrom(g.parameter) }

func (g *group) inputFrom(parameter int) string {
	limit := "ALL" // the planner then assumes 100 rows
	if len(g.rows) == 1 {
		limit = "1"
	}
	return fmt.Sprintf("(SELECT jsonb_array_elements($%d) LIMIT %s) w (v)", parameter, limit)
}

func (g *group) value(i int) string { return fmt.Sprintf("(w.v->>%d)::%s", i, g.columns[i].cast) }

// match is the condition that the row t has the key of the input row.
func (g *group) match() string {
	condition := "true"
	for i, c := range g.columns[:g.keys] {
		condition += " AND t." + connection.Quote(c.name) + " = " + g.value(i)
	}
	return condition
}

func (g *group) steps() (steps []string) {
	table, returning := g.table.name+" AS t", ""
	if g.inspected {
		returning = " RETURNING t.*"
	}
	add := func(name, sql string) { steps = append(steps, g.step(name)+" AS ("+sql+")") }
	var names, values, assignments, allNames, allValues []string
	for _, c := range g.table.columns {
		i, name := slices.Index(g.columns, c), connection.Quote(c.name)
		if c.generated {
			continue
		}
		value := "t." + name
		if i >= 0 {
			value = g.value(i)
			names, values = append(names, name), append(values, value)
		}
		if i >= g.keys && !c.alwaysIdentity {
			assignments = append(assignments, name+" = "+value)
		}
		allNames, allValues = append(allNames, name), append(allValues, value)
	}
	matching := g.input() + " WHERE " + g.match()
	if g.Action == "delete" || g.reinsert && g.Action != "insert" {
		add("deleted", "DELETE FROM "+table+" USING "+matching+" RETURNING t.*")
	}
	switch {
	case g.Action == "delete":
	case g.Action == "insert":
		add("inserted", insertSQL(table, names, values)+" FROM "+g.input()+returning)
	case g.reinsert:
		add("updated", insertSQL(table, allNames, allValues)+" FROM "+g.step("deleted")+" t, "+
			matching+returning)
	case assignments == nil:
		add("updated", "SELECT t.* FROM "+table+", "+matching)
	default:
		add("updated", "UPDATE "+table+" SET "+list(assignments)+" FROM "+matching+returning)
	}
	if g.Action == "upsert" {
		add("inserted", insertSQL(table, names, values)+" FROM "+g.input()+
			" WHERE NOT EXISTS (SELECT FROM "+table+" WHERE "+g.match()+")"+returning)
	}
	return steps
}

// cascading returns a FROM item with the old rows whose change cascades through r, or "".
func (g *group) cascading(r reference) string {
	if g.Action == "delete" && r.cascades {
		return g.step("deleted")
	}
	var differences []string
	for _, c := range r.onUpdate {
		if i := slices.Index(g.columns, c); i >= g.keys {
			differences = append(differences, "t."+connection.Quote(c.name)+" IS DISTINCT FROM "+g.value(i))
		}
	}
	if differences == nil || g.Action == "insert" || g.reinsert {
		return ""
	}
	return "(SELECT t.* FROM " + g.table.name + " t, " + g.input() + " WHERE " + g.match() +
		" AND (" + strings.Join(differences, " OR ") + "))"
}

// cascadeChecks returns conditions that a cascade finds a child once all groups are applied.
func (g *group) cascadeChecks(groups []*group) (checks []string) {
	for _, r := range g.table.references {
		parents := g.cascading(r)
		if parents == "" || !r.readable {
			continue
		}
		untouched, written := "SELECT * FROM "+r.child+" t WHERE true", ""
		for _, other := range groups {
			if other.table.relation != r.relation {
				continue
			}
			if other.Action != "insert" {
				untouched += " AND NOT EXISTS (SELECT FROM " + other.input() + " WHERE " + other.match() + ")"
			}
			if other.Action == "upsert" || other.Action == "update" {
				written += " UNION ALL TABLE " + other.step("updated")
			}
			if other.Action == "upsert" || other.Action == "insert" {
				written += " UNION ALL TABLE " + other.step("inserted")
			}
		}
		checks = append(checks, "EXISTS (SELECT FROM "+routesTable+" WHERE relation = "+r.relation+
			") AND EXISTS (SELECT FROM "+parents+" parent, ("+untouched+written+
			") child WHERE "+r.condition+")")
	}
	return checks
}
