package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect/postgres/internal/connection"
)

const (
	// shortLockTimeout is how long a statement normally delays the stream.
	shortLockTimeout = 50 * time.Millisecond
	// longLockTimeout exceeds the default deadlock_timeout, after which autovacuum releases its lock.
	// It is only for locks that block neither reads nor writes.
	longLockTimeout = 1500 * time.Millisecond
	// retryInterval separates the attempts of a statement that has failed.
	retryInterval = 10 * time.Second
	// initialTablesMax bounds the locks of CREATE PUBLICATION. Extend adds the other tables.
	initialTablesMax = 2000
)

// PublicationManager creates and changes one publication.
//
// PostgreSQL rejects updates and deletes of a published table whose replica identity is missing or
// not published, so such a table is never added, and a table that becomes so is removed: at once by
// the event trigger in guard.sql, or else by the next survey. FOR ALL TABLES is never used, because
// it cannot omit a table. Every statement has a lock timeout. Connectors can share a publication,
// so no safe table is removed.
type PublicationManager struct {
	Conn   *pgconn.PgConn
	Logger *slog.Logger
	Name   string
	// Mode is publication.autocreate.mode, and Explicit reports that the user has set it.
	Mode              string
	Explicit, ViaRoot bool
	Selects           func(*Table) bool

	failures map[string]failure // by statement
}

type failure struct {
	err     error
	retryAt time.Time
}

// PublicationResult is the outcome of changes to the publication or its tables.
type PublicationResult struct {
	Changed bool
	Added   []*Table
	Faults  map[Name]error
}

// Create creates the publication, unless another connector does so first.
func (m *PublicationManager) Create(ctx context.Context, s Survey) error {
	if m.Mode == "disabled" {
		return fmt.Errorf("publication %q does not exist; create it, "+
			"or set publication.autocreate.mode=filtered", m.Name)
	}
	s.ViaRoot, s.Comment, s.Operations = m.ViaRoot, managedComment, "cudt"
	var safe []*Table
	faults := map[Name]error{}
	if m.Mode != "no_tables" {
		safe = choosePublishable(s, m.Selects, faults)
	}
	if len(safe) == 0 && m.Mode == "filtered" {
		for _, t := range s.Tables {
			if faults[t.Name] != nil {
				return faults[t.Name]
			}
		}
		return errors.New("no table matches the schema and table lists; " +
			"table.include.list must match whole names such as public.orders")
	}
	create := func(tables []*Table) error {
		return m.exec(ctx, longLockTimeout, m.definition(s, tables), m.comment(managedComment))
	}
	err := create(safe[:min(len(safe), initialTablesMax)])
	if code := Code(err); code == InsufficientPrivilege || code == readOnlyTransaction {
		err = create(safe) // the error's remedy must have all tables
	}
	if Code(err) == duplicateObject {
		return nil
	}
	return err
}

func (m *PublicationManager) definition(s Survey, tables []*Table) string {
	sql := "CREATE PUBLICATION " + connection.Quote(m.Name)
	if len(tables) > 0 {
		sql += " FOR TABLE " + targets(tables)
	}
	sql += fmt.Sprintf(" WITH (publish_via_partition_root = %t", s.ViaRoot)
	if s.Generated || needGenerated(s, tables...) {
		sql += ", " + publishGenerated
	}
	if s.Operations != "cudt" {
		sql += ", publish = '" + OperationNames(s.Operations) + "'"
	}
	return sql + ")"
}

// OperationNames converts letters such as "cu" to the option value "insert, update".
func OperationNames(letters string) string {
	return strings.TrimSuffix(strings.NewReplacer(
		"c", "insert, ", "u", "update, ", "d", "delete, ", "t", "truncate, ").Replace(letters), ", ")
}

// Extends reports whether the manager adds the selected tables to the publication.
func (m *PublicationManager) Extends(p Publication) bool {
	return m.Mode == "filtered" && m.Explicit ||
		p.IsManaged() && (m.Mode == "filtered" || m.Mode == "all_tables")
}

// Extend adds the selected tables that are safe to publish.
func (m *PublicationManager) Extend(ctx context.Context, s Survey, r *PublicationResult) {
	isMissing := func(t *Table) bool { return !t.Covered() && m.Selects(t) }
	missing := choosePublishable(s, isMissing, r.Faults)
	for _, t := range missing {
		statements := []string{m.alter("ADD TABLE " + t.Target())}
		if !s.Generated && needGenerated(s, t) {
			statements = append(statements, m.alter("SET ("+publishGenerated+")"))
		}
		done, err := m.attempt(ctx, longLockTimeout, statements...)
		if r.Faults[t.Name] = err; done {
			m.Logger.Info("added a table to the publication", "table", t.String())
			r.Changed, r.Added = true, append(r.Added, t)
			s.Generated = s.Generated || len(statements) > 1
		}
	}
}

// Repair ensures that the publication makes no update or delete fail. In a publication that an
// administrator created, it removes only the tables for which added returns true.
func (m *PublicationManager) Repair(
	ctx context.Context, s Survey, added func(*Table) bool, r *PublicationResult,
) {
	if m.Mode == "disabled" || !strings.ContainsAny(s.Operations, "ud") {
		return
	}
	if s.AllTables {
		if s.Publication.IsManaged() && m.Extends(s.Publication) && s.Owned {
			m.listTables(ctx, s, r)
		}
		return
	}
	for _, t := range s.Tables {
		if !t.Listed || !s.Publication.IsManaged() && !added(t) {
			continue
		}
		var statements []string
		var cause error
		for _, leaf := range t.Leaves {
			cause = cmp.Or(cause, managedHazard(s, leaf))
		}
		if cause != nil && t.Restricted {
			continue // Extend would add it again with all rows and columns
		} else if cause != nil {
			statements = m.removal(s, t)
		} else if !s.Generated && needGenerated(s, t) {
			statements, s.Generated = []string{m.alter("SET (" + publishGenerated + ")")}, true
		} else {
			continue
		}
		done, err := m.attempt(ctx, longLockTimeout, statements...)
		if r.Changed = r.Changed || done; err != nil {
			r.Faults[t.Name] = fmt.Errorf("the publication makes UPDATE and DELETE of %s fail: %w", t, err)
		} else if done && cause != nil {
			m.Logger.Warn("removed a table from the publication", "table", t.String(), "cause", cause)
		}
	}
}

// removal returns the statements that remove a table but keep its safe partitions.
func (m *PublicationManager) removal(s Survey, t *Table) []string {
	statements := []string{m.alter("DROP TABLE " + t.Target())}
	safe := slices.DeleteFunc(slices.Clone(t.Leaves),
		func(leaf *Table) bool { return s.ViaRoot || leaf.Listed || managedHazard(s, leaf) != nil })
	if len(safe) > 0 {
		statements = append(statements, m.alter("ADD TABLE "+targets(safe)))
	}
	return statements
}

// listTables replaces a FOR ALL TABLES publication of an earlier version with one that lists every
// safe table. It uses one transaction, so streams find a publication for each change.
func (m *PublicationManager) listTables(ctx context.Context, s Survey, r *PublicationResult) {
	safe := choosePublishable(s, func(*Table) bool { return true }, map[Name]error{})
	done, err := m.attempt(ctx, longLockTimeout,
		// Fail with undefinedObject if another connector has replaced it since the survey.
		fmt.Sprintf("SELECT current_setting('replaced') WHERE NOT EXISTS "+
			"(SELECT FROM pg_publication WHERE oid = %d)", s.OID),
		"DROP PUBLICATION "+connection.Quote(m.Name), m.definition(s, safe),
		m.comment(fmt.Sprint(s.Comment, "\n", replacesPrefix, s.OID)))
	if r.Changed = r.Changed || done; err != nil {
		m.Logger.Warn("could not replace FOR ALL TABLES with a list of tables", "error", err)
	} else if done {
		m.Logger.Info("replaced FOR ALL TABLES with the tables that have a replica identity")
	}
}

// SetIdentity gives a table a replica identity: DEFAULT, FULL, NOTHING or INDEX name.
func (m *PublicationManager) SetIdentity(
	ctx context.Context, t *Table, identity string,
) (changed bool, _ error) {
	kind, index, _ := strings.Cut(identity, " ")
	if t.Identity == strings.ToLower(kind[:1]) && (index == "" || index == t.IdentityIndex) {
		return false, nil
	}
	if kind == "NOTHING" || kind == "DEFAULT" && (t.Key.Names == nil || t.Key.Deferrable) {
		return false, fmt.Errorf("REPLICA IDENTITY %s would make UPDATE and DELETE of %s fail; "+
			"choose FULL for it in replica.identity.autoset.values", kind, t)
	}
	if index != "" {
		identity = "USING INDEX " + connection.Quote(index)
	}
	// Queries wait behind this statement's lock, so its timeout is always short.
	return m.attempt(ctx, shortLockTimeout, "ALTER TABLE "+t.SQL()+" REPLICA IDENTITY "+identity)
}

// attempt runs statements that the caller repeats at each survey until they succeed. A conflict
// with another session becomes an error only if it lasts for retryInterval.
func (m *PublicationManager) attempt(
	ctx context.Context, retryLockTimeout time.Duration, statements ...string,
) (done bool, _ error) {
	key, timeout := statements[0], shortLockTimeout
	last, failed := m.failures[key]
	due := failed && time.Now().After(last.retryAt)
	if due {
		timeout = retryLockTimeout
	} else if last.err != nil {
		return false, last.err
	}
	err := m.exec(ctx, timeout, statements...)
	switch code := Code(err); {
	case err == nil:
		delete(m.failures, key)
		return true, nil
	case !due && slices.Contains([]string{LockNotAvailable, duplicateObject,
		UndefinedTable, undefinedObject}, code):
		if err = nil; failed {
			return false, nil
		}
	}
	if m.failures == nil {
		m.failures = map[string]failure{}
	}
	m.failures[key] = failure{err, time.Now().Add(retryInterval)}
	return false, err
}

// exec runs statements in one transaction. An advisory lock serializes a database's connectors.
func (m *PublicationManager) exec(
	ctx context.Context, lockTimeout time.Duration, statements ...string,
) error {
	err := m.Conn.Exec(ctx, fmt.Sprintf("%s; SET LOCAL lock_timeout = %d; %s",
		serializeConnectors, lockTimeout.Milliseconds(), strings.Join(statements, "; "))).Close()
	if err == nil {
		return nil
	}
	err = Advise(err, InsufficientPrivilege, "as a superuser, run "+statements[0])
	return fmt.Errorf("set up publication %q: %w", m.Name,
		Advise(err, readOnlyTransaction, "on the primary, run "+statements[0]))
}

const serializeConnectors = "SET LOCAL lock_timeout = '10s'; " +
	"SELECT pg_advisory_xact_lock(hashtextextended('odradek publication', 0))"

func (m *PublicationManager) alter(action string) string {
	return "ALTER PUBLICATION " + connection.Quote(m.Name) + " " + action
}

func targets(tables []*Table) string {
	var list []string
	for _, t := range tables {
		list = append(list, t.Target())
	}
	return strings.Join(list, ", ")
}
