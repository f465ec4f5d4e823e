package publication

import (
	"context"
	_ "embed"
	"regexp"
	"strconv"

	"odradek/connect/postgres/internal/source/catalog"
)

//go:embed guard.sql
var guardSQL string

// guardMove is the guard's note about a table that has returned without a gap.
var guardMove = regexp.MustCompile(`(?m)^Odradek: table \d+ moved from entry (\d+) to (\d+)$`)

// Guard installs the event trigger of guard.sql, if a connector created the publication and the
// database does not have the trigger. The connector works without it, so a failure is only logged.
func (m *Manager) Guard(ctx context.Context, p catalog.Publication) {
	if !managed(p) || m.Mode == "disabled" {
		return
	}
	if m.guarded(ctx) {
		return
	}
	const duplicateSchema = "42P06"
	switch err := m.Conn.Exec(ctx, serialize+";\n"+guardSQL).Close(); {
	case err == nil:
		m.Logger.Info("installed an event trigger that keeps the publication from blocking UPDATE and " +
			"DELETE; to remove it, set publication.guard=false and run DROP SCHEMA odradek_guard CASCADE")
	case m.guarded(ctx): // another connector was first
	case catalog.Code(err) == duplicateSchema:
		m.Logger.Warn("the schema odradek_guard exists without an enabled event trigger; drop the " +
			"schema and restart the connector, or set publication.guard=false")
	default:
		m.Logger.Info("the event trigger of publication.guard is not installed; set REPLICA IDENTITY "+
			"FULL before dropping a primary key, or UPDATE and DELETE can fail", "cause", err)
	}
}

func (m *Manager) guarded(ctx context.Context) bool {
	rows, err := catalog.Query[struct{}](ctx, m.Conn,
		"SELECT FROM pg_event_trigger WHERE evtname = 'odradek_guard' AND evtenabled <> 'D'")
	return err == nil && len(rows) > 0
}

// Moves maps each row of pg_publication_rel that the guard added without a gap to the row that it
// took the place of.
func Moves(p catalog.Publication) map[uint32]uint32 {
	moves := map[uint32]uint32{}
	for _, match := range guardMove.FindAllStringSubmatch(p.Comment, -1) {
		from, _ := strconv.ParseUint(match[1], 10, 32) // an invalid OID matches no row
		to, _ := strconv.ParseUint(match[2], 10, 32)
		moves[uint32(to)] = uint32(from)
	}
	return moves
}
