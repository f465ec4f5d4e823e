package sink

import (
	"context"
	"fmt"
	"slices"
	"time"

	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/temporal"
	"odradek/connect/postgres/internal/connection"
)

// A plain integer in a column of a time type has the unit that exact.TypeName gives it. Without
// that, as in release 0.4, it has the column's. So that one key does not get two rows, a route
// records the first type name of each such key, which then also applies to records without one.

// noteKeyUnits reports whether the route has recorded a type name.
func (w *writer) noteKeyUnits(ctx context.Context, r *route) (noted bool, _ error) {
	for i := range w.change.key {
		k := &w.change.key[i]
		if k.column.Unit() == 0 || k.Schema == nil || k.Schema.Name != "" ||
			k.Schema.Type > data.TypeInt64 {
			continue
		}
		name := k.Schema.Parameter(exact.TypeName)
		if name == "" {
			if err := w.inheritUnit(ctx, r, k); err != nil {
				return false, err
			}
			continue
		}
		if r.history.KeyUnits[k.name] != "" {
			continue
		}
		if err := w.checkUnit(ctx, r, k, name); err != nil {
			return false, err
		}
		if r.history.KeyUnits == nil {
			r.history.KeyUnits = map[string]string{}
		}
		r.history.KeyUnits[k.name] = name
		delete(r.keyUnits, k.name)
		noted = true
	}
	return noted, nil
}

// recordedUnit returns the type name that any partition of a route's topic has recorded for a
// field, and reports whether the topic has written to the table.
func (w *writer) recordedUnit(
	ctx context.Context, r *route, field string,
) (name string, written bool, _ error) {
	if err := w.send(ctx); err != nil {
		return "", false, err
	}
	routes, err := w.routesTo(ctx, r.table)
	for _, other := range routes {
		if other.Topic == r.Topic && !other.replaced {
			written = true
			name = max(name, other.history.KeyUnits[field])
		}
	}
	return name, written, err
}

// inheritUnit gives a key without a type name the recorded one, if there is any.
func (w *writer) inheritUnit(ctx context.Context, r *route, k *cell) error {
	parameters, known := r.keyUnits[k.name]
	if !known {
		name, _, err := w.recordedUnit(ctx, r, k.name)
		if err != nil {
			return err
		}
		if name != "" {
			parameters = []data.Parameter{{Name: exact.TypeName, Value: name}}
		}
		if r.keyUnits == nil {
			r.keyUnits = map[string][]data.Parameter{}
		}
		r.keyUnits[k.name] = parameters
	}
	if parameters != nil {
		typed := *k.Schema
		typed.Parameters = slices.Concat(typed.Parameters, parameters)
		k.Schema = &typed
	}
	return nil
}

// checkUnit fails if the topic's earlier keys were read in another unit than that of a type name.
// A sink that only inserts does not depend on those rows, so it warns and continues.
func (w *writer) checkUnit(ctx context.Context, r *route, k *cell, name string) error {
	unit := temporal.UnitOf(&data.Schema{Type: k.Schema.Type, Name: name}).Length
	if unit == 0 || unit == k.column.Unit() {
		return nil
	}
	if !w.locked {
		return errNeedsDDLLock // or another task could be writing its first rows
	}
	recorded, written, err := w.recordedUnit(ctx, r, k.name)
	if err != nil || recorded != "" || !written {
		return err
	}
	t := r.table
	if filled, err := w.exists(ctx, "SELECT FROM "+t.name); !filled {
		return err
	}
	if w.mode == insertRow && !w.deletes {
		w.task.Logger.Warn("earlier rows have wrong times, because their keys were read in the "+
			"column's unit; correct or delete them", "table", t.name, "column", k.column.name,
			"source_type", name)
		return nil
	}
	remedy := "delete the table's rows and take a snapshot"
	if ddl := rescaling(t, k.column, unit); ddl != "" {
		remedy += " or, if the sink wrote them all to a column of this precision, run `" + ddl + "`"
	}
	return fmt.Errorf("the key column %q of %s has the type %s in the source, but earlier records, "+
		"such as those of release 0.4, were read in the column's unit, so their rows have wrong "+
		"times; %s", k.column.name, t.name, name, remedy)
}

// rescaling returns the statement that corrects a column and gives it the precision of a unit, or
// "" if there is none.
func rescaling(t *table, c *column, unit time.Duration) string {
	digits := map[time.Duration]int{time.Millisecond: 3, time.Microsecond: 6}[unit]
	if digits == 0 || (c.sqlType.Name != "timestamp" && c.sqlType.Name != "timestamptz") {
		return ""
	}
	return fmt.Sprintf("ALTER TABLE %s ALTER %s TYPE %s(%d) USING 'epoch'::%[3]s + "+
		"extract(epoch FROM %[2]s) * %[5]d * interval '1 microsecond'",
		t.name, connection.Quote(c.name), c.sqlType.Name, digits, int64(1e6*unit/c.Unit()))
}
