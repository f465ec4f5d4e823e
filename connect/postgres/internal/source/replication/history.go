package replication

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
)

// Anchor identifies the last transaction that a stream has received. A server that is restored from
// a disk snapshot keeps its system identifier and timeline, and reuses LSNs and transaction IDs,
// but does not repeat a transaction with the same commit time.
//
// An anchor without an XID only states that no transaction has been received since Commit.
type Anchor struct {
	Commit LSN
	XID    uint32
	Micros int64
}

// AnchorOf returns the anchor for a Begin message.
func AnchorOf(begin *Message) Anchor { return Anchor{begin.LSN, begin.XID, begin.Time.UnixMicro()} }

// Diverges reads a stream that started at a.Commit, and reports whether the transactions before end
// are anything other than a. The server's WAL must reach end.
func (s *Stream) Diverges(a Anchor, end LSN) (bool, error) {
	for missing := a.XID != 0; ; {
		m, err := s.Receive()
		switch {
		case err != nil:
			return false, err
		case m.Kind == Begin && AnchorOf(m) == a:
			if missing = false; a.Commit >= end {
				return false, nil
			}
		case m.Kind == Begin:
			return missing || m.LSN < end, nil
		case m.Kind == Keepalive && m.LSN >= end && (!missing || m.LSN > a.Commit):
			return missing, nil
		}
	}
}

// TimelineEnd returns where the history of the current timeline leaves an earlier one, or 0 if that
// is not one of its ancestors.
func TimelineEnd(ctx context.Context, conn *pgconn.PgConn, earlier, current int32) (LSN, error) {
	if earlier > current {
		return 0, nil
	}
	history, err := pglogrepl.TimelineHistory(ctx, conn, current)
	if err != nil {
		return 0, fmt.Errorf("read the history of timeline %d: %w", current, err)
	}
	for line := range strings.Lines(string(history.Content)) {
		if fields := strings.Fields(line); len(fields) >= 2 && fields[0] == fmt.Sprint(earlier) {
			return pglogrepl.ParseLSN(fields[1])
		}
	}
	return 0, nil
}
