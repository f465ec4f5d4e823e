package catalog

import (
	"context"
	_ "embed"
	"regexp"
	"strconv"
)

//go:embed guard.sql
var guardSQL string

// guardMove is the guard's note about a table that has returned without a gap.
var guardMove = regexp.MustCompile(`(?m)^Odradek: table \d+ moved from entry (\d+) to (\d+)$`)

// Guards reports whether the guard is meant for a publication. One that an administrator created
// gets neither the guard nor a warning that it is missing.
func (m *PublicationManager) Guards(p Publication) bool {
	return p.IsManaged() && m.Mode != "disabled"
}

// Guard installs the event triggers of guard.sql and new_tables.sql that the database lacks.
// The connector works without them, so a failure is only logged.
func (m *PublicationManager) Guard(ctx context.Context, s Survey) {
	if !m.Guards(s.Publication) {
		return
	}
	const duplicateSchema = "42P06"
	switch err := m.install(ctx, "odradek_guard", guardSQL); {
	case Code(err) == duplicateSchema:
		m.Logger.Warn("the schema odradek_guard exists without an enabled event trigger; drop the " +
			"schema and restart the connector, or set publication.guard=false")
	case err != nil:
		m.reportUnguarded(s, err)
	default:
		if err := m.install(ctx, "odradek_guard_new_tables", newTablesSQL); err != nil {
			m.Logger.Warn("the guard will not publish new tables before their first row; "+
				"have a superuser run new_tables.sql", "cause", err)
		}
	}
}

func (m *PublicationManager) install(ctx context.Context, trigger, sql string) error {
	installed := func() bool {
		rows, err := Query[struct{}](ctx, m.Conn,
			"SELECT FROM pg_event_trigger WHERE evtname = $1 AND evtenabled <> 'D'", trigger)
		return err == nil && len(rows) > 0
	}
	if installed() {
		return nil
	}
	err := m.Conn.Exec(ctx, serializeConnectors+";\n"+sql).Close()
	if err == nil {
		m.Logger.Info("installed an event trigger that keeps the publication in step with the tables; "+
			"to remove it, set publication.guard=false and run DROP SCHEMA odradek_guard CASCADE",
			"trigger", trigger)
	} else if installed() { // another connector was first
		return nil
	}
	return err
}

// reportUnguarded names the published tables whose replica identity depends on an index.
func (m *PublicationManager) reportUnguarded(s Survey, cause error) {
	var exposed []*Table
	for _, t := range s.Tables {
		if t.Covered() && !t.Partitioned && t.Identity != "f" && m.Selects(t) {
			exposed = append(exposed, t)
		}
	}
	if exposed != nil {
		m.Logger.Warn("the guard is not installed, so dropping a table's key makes its UPDATE and "+
			"DELETE fail; have a superuser run guard.sql, set replica.identity.autoset.values=.*:FULL, "+
			"or accept this with publication.guard=false", "tables", Names(exposed), "cause", cause)
	}
}

// Moves maps each row of pg_publication_rel that the guard added without a gap to the row that it
// took the place of.
func (p Publication) Moves() map[uint32]uint32 {
	moves := map[uint32]uint32{}
	for _, match := range guardMove.FindAllStringSubmatch(p.Comment, -1) {
		from, _ := strconv.ParseUint(match[1], 10, 32) // an invalid OID matches no row
		to, _ := strconv.ParseUint(match[2], 10, 32)
		moves[uint32(to)] = uint32(from)
	}
	return moves
}
