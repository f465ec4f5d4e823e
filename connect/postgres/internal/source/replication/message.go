package replication

import (
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"odradek/connect/postgres/internal/source/catalog"
)

// postgresEpoch is 2000-01-01 in microseconds since 1970.
const postgresEpoch = 946_684_800_000_000

// LSN is a position in the write-ahead log.
type LSN = pglogrepl.LSN

// Kinds of messages.
const (
	Keepalive = 'k'
	Begin     = 'B'
	Commit    = 'C'
	Origin    = 'O'
	Relation  = 'R'
	Insert    = 'I'
	Update    = 'U'
	Delete    = 'D'
	Truncate  = 'T'
	Logical   = 'M' // from pg_logical_emit_message
	typeName  = 'Y'
)

// Kinds of cells.
const (
	Null      = 'n'
	Unchanged = 'u' // a TOAST value that an update did not change
	Text      = 't'
)

// Cell is one column of a row.
type Cell struct {
	Kind byte
	Text string
}

// Message is a keepalive or a message of pgoutput's protocol version 1. Kind determines which
// fields are set.
type Message struct {
	Kind byte
	Size int
	// LSN is the start of the commit record for Begin, and its end for Commit. For Keepalive it is
	// how far the server has decoded, and for Origin the commit's position on the origin.
	LSN  LSN
	Time time.Time // the commit time for Begin, otherwise the send time
	XID  uint32    // only for Begin

	ReplyRequested bool // only for Keepalive

	Tables   []uint32 // OIDs; only Truncate can have several
	Old, New []Cell   // the row before and after; empty if not sent

	Name     catalog.Name     // only for Relation
	Identity byte             // only for Relation; as in pg_class.relreplident
	Columns  []catalog.Column // only for Relation

	Label   string // the name for Origin, the prefix for Logical
	Content string // only for Logical
}

// parse replaces m, reusing its slices. Its strings share one copy of the payload.
func (m *Message) parse(payload []byte) error {
	r := reader{rest: string(payload)}
	*m = Message{Size: len(payload), Tables: m.Tables[:0], Old: m.Old[:0], New: m.New[:0]}
	switch m.Kind, m.LSN = r.byte(), r.lsn(); m.Kind {
	case Keepalive:
		m.Time, m.ReplyRequested = r.time(), r.byte() != 0
	case pglogrepl.XLogDataByteID:
		_, m.Time, m.Kind = r.lsn(), r.time(), r.byte()
		m.parseBody(&r)
	default:
		r.failed = true
	}
	if r.failed {
		return fmt.Errorf("malformed replication message of type %q at LSN %s", m.Kind, m.LSN)
	}
	return nil
}

func (m *Message) parseBody(r *reader) {
	switch m.Kind {
	case Begin:
		m.LSN, m.Time, m.XID = r.lsn(), r.time(), r.uint32()
	case Commit:
		_, _, m.LSN = r.byte(), r.lsn(), r.lsn()
	case Origin:
		m.LSN, m.Label = r.lsn(), r.name()
	case Relation:
		m.Tables = append(m.Tables, r.uint32())
		m.Name.Schema, m.Name.Table, m.Identity = r.name(), r.name(), r.byte()
		for n := r.unsigned(2); n > 0 && !r.failed; n-- {
			m.Columns = append(m.Columns, catalog.Column{
				Identity: r.byte()&1 != 0, Name: r.name(), Type: r.uint32(), Modifier: int32(r.uint32())})
		}
	case Insert, Update, Delete:
		m.Tables = append(m.Tables, r.uint32())
		for r.rest != "" {
			if r.byte() == 'N' {
				m.New = r.row(m.New)
			} else {
				m.Old = r.row(m.Old)
			}
		}
	case Truncate:
		for n, _ := r.uint32(), r.byte(); n > 0 && !r.failed; n-- {
			m.Tables = append(m.Tables, r.uint32())
		}
	case Logical:
		_, m.LSN, m.Label, m.Content = r.byte(), r.lsn(), r.name(), r.take(int(r.uint32()))
	case typeName:
	default:
		r.failed = true
	}
}

// reader decodes a message. After the end of its input, it sets failed and returns zeros.
type reader struct {
	rest   string
	failed bool
}

func (r *reader) take(n int) (taken string) {
	if n < 0 || n > len(r.rest) {
		*r = reader{failed: true}
		return ""
	}
	taken, r.rest = r.rest[:n], r.rest[n:]
	return taken
}

func (r *reader) unsigned(size int) (n uint64) {
	for _, b := range []byte(r.take(size)) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (r *reader) byte() byte      { return byte(r.unsigned(1)) }
func (r *reader) uint32() uint32  { return uint32(r.unsigned(4)) }
func (r *reader) lsn() LSN        { return LSN(r.unsigned(8)) }
func (r *reader) time() time.Time { return time.UnixMicro(int64(r.unsigned(8)) + postgresEpoch) }

func (r *reader) name() string {
	name := r.take(strings.IndexByte(r.rest, 0))
	r.take(1)
	return name
}

func (r *reader) row(cells []Cell) []Cell {
	for n := r.unsigned(2); n > 0 && !r.failed; n-- {
		cell := Cell{Kind: r.byte()}
		if cell.Kind == Text {
			cell.Text = r.take(int(r.uint32()))
		} else if cell.Kind != Null && cell.Kind != Unchanged {
			r.failed = true
		}
		cells = append(cells, cell)
	}
	return cells
}
