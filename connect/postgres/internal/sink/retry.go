package sink

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	retryDelayMin, retryDelayMax = 500 * time.Millisecond, 10 * time.Second
	// retryFanOut is the number of parts into which changes are split after failing together.
	retryFanOut = 32

	// oldestWaiting lists the oldest waiting change of each table, and whether it is overdue.
	oldestWaiting = `SELECT DISTINCT ON (target) target, record, cause,
		since < now() - interval '10 seconds'
		FROM ` + waitingTable + " WHERE connector = $1 ORDER BY target, since"
	lockWaiting = "SELECT id, change FROM " + waitingTable +
		" WHERE (connector, target) = ($1, $2) ORDER BY since FOR UPDATE SKIP LOCKED"
	deleteWaiting = "DELETE FROM " + waitingTable + ` WHERE connector = $1 AND (target, id) IN
		(SELECT r->>0, r->>1 FROM jsonb_array_elements($2) r)`
)

// retrier applies the waiting changes of all tasks, since they may depend on each other.
type retrier struct {
	*writer
	next  time.Time
	delay time.Duration
	// reversed alternates the order, so that a chain of dependencies resolves in either direction.
	reversed bool
	applied  [][2]string // table and ID
	// overdue has the tables whose rows have waited too long, by part.
	overdue map[string]error
}

// retry takes at most a third of the task's time, and backs off while nothing changes. The server
// logs each failed attempt.
func (r *retrier) retry(ctx context.Context) error {
	began := time.Now()
	if began.Before(r.next) {
		return nil
	}
	oldest, err := r.query(ctx, oldestWaiting, r.task.Connector)
	if len(oldest) > 0 {
		r.applied, r.reversed = nil, !r.reversed
		err = r.transact(ctx, func() error { return r.retryTables(ctx, oldest) })
		if err == nil || hasState(err, rolledBack, lockTimeout) {
			oldest, err = r.query(ctx, oldestWaiting, r.task.Connector)
		}
	}
	if err != nil {
		return fmt.Errorf("apply the rows in %s: %w", waitingTable, err)
	}
	if r.delay = min(2*r.delay, retryDelayMax); r.applied != nil || len(oldest) == 0 || r.delay == 0 {
		r.delay = retryDelayMin
	}
	r.next = time.Now().Add(max(r.delay, 2*time.Since(began)))
	r.noteOverdue(oldest)
	return nil
}

func (r *retrier) noteOverdue(oldest []row) {
	r.overdue = map[string]error{}
	for _, o := range oldest {
		if !o.flag(3) {
			continue
		}
		until := "the constraint allows it"
		if strings.HasPrefix(o[2], errLacksValues.Error()) {
			until = "a snapshot has sent it"
		}
		r.overdue["table "+o[0]] = fmt.Errorf("the row of %s is waiting in %s: %s; it is applied once "+
			"%s; if that will never happen, delete it there", o[1], waitingTable, o[2], until)
	}
}

func (r *retrier) retryTables(ctx context.Context, targets []row) error {
	if alone, err := r.exists(ctx,
		"SELECT WHERE pg_try_advisory_xact_lock(hashtext($1), hashtext($2))",
		waitingTable, r.task.Connector); !alone {
		return err
	}
	if err := r.exec(ctx, checkImmediately); err != nil {
		return err
	}
	tables := make([]*table, len(targets))
	for i, target := range targets {
		tables[i] = &table{name: target[0]}
		if err := r.describe(ctx, tables[i]); err != nil {
			return err
		}
	}
	var blocked []*rowChange
	for _, t := range parentsFirst(tables) {
		changes, err := r.load(ctx, t)
		if err == nil {
			changes, err = r.applyParts(ctx, changes)
		}
		if err == nil {
			changes, err = r.applyCycles(ctx, changes)
		}
		if blocked = append(blocked, changes...); err != nil {
			return err
		}
	}
	if len(targets) > 1 {
		if _, err := r.applyCycles(ctx, blocked); err != nil {
			return err
		}
	}
	if r.applied == nil {
		return nil
	}
	return r.run(ctx, deleteWaiting, r.task.Connector, toJSON(r.applied))
}

// parentsFirst orders the tables that exist so that one retry resolves a chain of foreign keys.
// Those without children come last, because a foreign key may be declared on their partitions.
func parentsFirst(tables []*table) []*table {
	var parents, others []*table
	pending := map[string]*table{}
	for _, t := range tables {
		if t.references != nil {
			pending[t.relation] = t
		} else if t.exists() {
			others = append(others, t)
		}
	}
	var visit func(relation string)
	visit = func(relation string) {
		if t := pending[relation]; t != nil {
			delete(pending, relation)
			for _, child := range t.references {
				visit(child.relation)
			}
			parents = slices.Insert(parents, 0, t)
		}
	}
	for _, t := range tables {
		visit(t.relation)
	}
	return append(parents, others...)
}

func (r *retrier) load(ctx context.Context, t *table) (changes []*rowChange, _ error) {
	// A row that is written before the next audit would hide that the table was truncated.
	routes, err := r.routesTo(ctx, t)
	if err != nil || r.detectsLoss && slices.ContainsFunc(routes,
		func(r *route) bool { return r.rewritten }) {
		return nil, err
	}
	rows, err := r.query(ctx, lockWaiting, r.task.Connector, t.name)
	for _, row := range rows {
		c := &rowChange{table: t, id: row[0]}
		if json.Unmarshal([]byte(row[1]), c) != nil {
			continue // it stays, and is reported
		}
		if err := r.takeOldRow(ctx, c); err != nil {
			return nil, err
		}
		if c.Lacks == nil {
			changes = append(changes, c)
		}
	}
	if r.reversed {
		slices.Reverse(changes)
	}
	return changes, err
}

// applyParts applies what it can, and returns the other changes.
func (r *retrier) applyParts(ctx context.Context, changes []*rowChange) ([]*rowChange, error) {
	changes, err := r.applyAll(ctx, changes, false)
	if err != nil || len(changes) < 2 {
		return changes, err
	}
	var blocked []*rowChange
	for part := range slices.Chunk(changes, 1+len(changes)/retryFanOut) {
		if part, err = r.applyParts(ctx, part); err != nil {
			return nil, err
		}
		blocked = append(blocked, part...)
	}
	return blocked, nil
}

// applyCycles tries changes that may be blocking each other.
// They are applied all or not at all, so a cycle can wait until an invalid row is discarded.
func (r *retrier) applyCycles(ctx context.Context, changes []*rowChange) ([]*rowChange, error) {
	var err error
	for _, reinsert := range []bool{false, true} {
		if len(changes) > 1 && err == nil {
			changes, err = r.applyAll(ctx, changes, reinsert)
		}
	}
	return changes, err
}

// applyAll applies all changes, or returns them all.
func (r *retrier) applyAll(ctx context.Context, changes []*rowChange, reinsert bool) (
	[]*rowChange, error,
) {
	if len(changes) == 0 {
		return nil, nil
	}
	cause, err := r.attempt(ctx, func() error { return r.applyJointly(ctx, changes, reinsert) })
	if cause != nil || err != nil {
		return changes, err
	}
	for _, c := range changes {
		r.applied = append(r.applied, [2]string{c.table.name, c.id})
	}
	return nil, nil
}
