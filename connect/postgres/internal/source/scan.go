package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
)

// limitLockWaits keeps a migration of one table from delaying the others.
const limitLockWaits = "SET LOCAL lock_timeout = '100ms'"

var errTableChanged = errors.New("the table was replaced or altered after its snapshot began")

// scan is the query of one job. It reads the rows and columns that the publication sends.
type scan struct {
	scanPlan
	table    *table
	job      *snapshotJob
	events   *event.Table
	all      []catalog.Column // including the unpublished ones
	override string           // the user's query, if any
	partial  bool             // it may omit rows that the stream has
	sent     int64            // rows, in a blocking snapshot
}

// newScan returns a scan without a plan.
func (s *source) newScan(t *table, job *snapshotJob) *scan {
	c := &scan{table: t, job: job}
	if !job.Requested || job.Blocking {
		c.override = cmp.Or(s.overrides[t.Name.String()], s.overrides[t.Root.String()])
	}
	c.partial = c.override+job.Condition != "" || job.Partition != 0
	return c
}

// planScan locks a table in conn's transaction, and returns the scan for a job.
func (s *source) planScan(
	ctx context.Context, conn *pgconn.PgConn, t *table, job *snapshotJob,
) (*scan, error) {
	same, err := catalog.Query[struct{}](ctx, conn, "SELECT WHERE $1::regclass = $2::oid "+
		"AND NOT EXISTS (SELECT FROM "+t.current.Target()+" LIMIT 0)", t.Name.SQL(), t.OID)
	if err != nil && catalog.Code(err) != catalog.UndefinedTable {
		return nil, err
	} else if len(same) == 0 {
		return nil, errTableChanged
	}
	all, err := catalog.ReadColumns(ctx, conn, t.OID)
	if err != nil {
		return nil, err
	}
	c := s.newScan(t, job)
	if c.all = all; c.override != "" || job.Condition != "" {
		if err := conn.Exec(ctx, `SET LOCAL search_path = "$user", public`).Close(); err != nil {
			return nil, err
		}
	}
	if t.scan != nil && t.scan.job == job && slices.Equal(t.scan.all, all) {
		return t.scan, nil
	}
	selection, err := catalog.ReadSelection(ctx, conn, s.latest.Publication, t.current)
	if err != nil {
		return nil, err
	}
	if err := c.chooseColumns(selection.Columns); err != nil {
		return nil, err
	}
	d := definition{columns: c.Columns}
	d.namedTable = namedTable{OID: t.OID, Name: t.Name, Root: t.Root}
	for _, column := range c.Columns {
		d.numbers = append(d.numbers, []int{column.Number})
	}
	if c.events, err = s.describe(ctx, d); err != nil {
		return nil, err
	}
	return c, s.buildQuery(ctx, conn, c, selection.RowFilter)
}

func (c *scan) chooseColumns(published []string) error {
	for i, column := range c.all {
		if slices.Contains(published, column.Name) {
			c.Columns = append(c.Columns, column)
		} else if slices.Contains(defaultKey(c.all), i) {
			return fmt.Errorf("key column %q is generated or not published; "+
				"use another index as the replica identity, or exclude the table", column.Name)
		}
	}
	c.OID, c.Key = c.table.OID, defaultKey(c.Columns)
	if c.Order = c.Key; c.Key != nil || c.job.Surrogate == "" {
		return nil
	}
	surrogate := slices.IndexFunc(c.Columns, named(strings.Trim(c.job.Surrogate, `"`)))
	if surrogate < 0 || !c.Columns[surrogate].NotNull {
		return fmt.Errorf("surrogate-key %s is not a published NOT NULL column; "+
			"repeat the signal with another one, or with none", c.job.Surrogate)
	}
	c.Order = []int{surrogate}
	for i := range c.Columns {
		c.Key = append(c.Key, i)
	}
	return nil
}

func (s *source) buildQuery(
	ctx context.Context, conn *pgconn.PgConn, c *scan, rowFilter string,
) error {
	t, override := c.table, c.override
	from, where, partition := t.current.Target(), cmp.Or(rowFilter, "true"), c.job.Partition
	available := func(string) bool { return true }
	if override != "" {
		statement, err := conn.Prepare(ctx, "", override, nil)
		if err != nil {
			return fmt.Errorf("%s: %w", overridesSetting, err)
		}
		available = func(name string) bool {
			return slices.ContainsFunc(statement.Fields,
				func(f pgconn.FieldDescription) bool { return f.Name == name })
		}
		if from = "(" + override + "\n) o"; s.overrides[t.Name.String()] == "" {
			partition = t.OID // the query is that of its root
		}
	}
	if partition != 0 {
		bounds, err := catalog.ReadBounds(ctx, conn, partition)
		if err != nil {
			return err
		}
		where += " AND " + bounds
	}
	if c.job.Condition != "" {
		where += " AND (" + c.job.Condition + "\n)"
	}
	custom, err := s.customKey(t.Name, t.Root, c.Columns)
	selected := make([]string, len(c.Columns))
	for i, column := range c.Columns {
		described := &c.events.Columns[i]
		described.InValue = described.InValue && available(column.Name)
		selected[i] = connection.Quote(column.Name)
		if !described.InValue && !slices.Contains(c.Key, i) && !slices.Contains(custom, i) {
			selected[i] = "NULL AS " + selected[i]
		}
	}
	c.Query = fmt.Sprintf("SELECT %s FROM %s WHERE %s", strings.Join(selected, ", "), from, where)
	return err
}

func (s *source) scanError(t *table, err error) error {
	return fmt.Errorf("read table %s: %w", t.Name, catalog.Advise(err, catalog.InsufficientPrivilege,
		fmt.Sprintf("run GRANT SELECT ON %s TO %s; the role also needs USAGE on the schema, and "+
			"BYPASSRLS with row-level security", t.Name.SQL(), connection.Quote(s.connection.User))))
}

// readOnly runs body in a transaction on s.conn.
func (s *source) readOnly(ctx context.Context, body func() error) error {
	err := s.conn.Exec(ctx, "BEGIN READ ONLY; "+limitLockWaits).Close()
	if err == nil {
		err = body()
	}
	return cmp.Or(err, s.conn.Exec(ctx, "ROLLBACK").Close())
}
