package replication

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"odradek/connect/postgres/internal/connection"
)

const readBufferBytes = 256 << 10

// ErrNoPublication means that the stream has reached a change that it cannot decode.
var ErrNoPublication = errors.New("the publication did not exist at the time of a change")

// Options describes a stream.
type Options struct {
	Slot, Publication string
	// From excludes the transactions whose commit record starts before it.
	From           LSN
	StatusInterval time.Duration
	Logger         *slog.Logger // receives the server's notices
}

// Stream is a connection that holds a slot.
type Stream struct {
	conn      net.Conn
	frontend  *pgproto3.Frontend
	message   Message
	logger    *slog.Logger
	confirmed atomic.Uint64
	advanced  chan struct{}
	cancel    context.CancelFunc
	running   sync.WaitGroup
}

// Start takes over an idle replication connection. The stream lasts until ctx ends or Close.
func Start(ctx context.Context, conn *pgconn.PgConn, o Options) (*Stream, error) {
	if err := conn.SyncConn(ctx); err != nil {
		return nil, err
	}
	hijacked, err := conn.Hijack() // a PgConn does not allow a write during a read
	if err != nil {
		return nil, err
	}
	s := &Stream{conn: hijacked.Conn, logger: o.Logger, advanced: make(chan struct{}, 1)}
	s.frontend = pgproto3.NewFrontend(bufio.NewReaderSize(s.conn, readBufferBytes), s.conn)
	ctx, s.cancel = context.WithCancel(ctx)
	s.running.Go(func() {
		<-ctx.Done()
		s.conn.Close()
	})
	if err := s.request(o); err != nil {
		s.Close()
		return nil, err
	}
	s.running.Go(func() { s.report(ctx, o.StatusInterval) })
	return s, nil
}

func (s *Stream) request(o Options) error {
	s.frontend.SendQuery(&pgproto3.Query{String: fmt.Sprintf(
		"START_REPLICATION SLOT %s LOGICAL %s "+
			"(proto_version '1', messages 'true', publication_names '%s')",
		connection.Quote(o.Slot), o.From,
		strings.ReplaceAll(connection.Quote(o.Publication), "'", "''"))})
	if err := s.frontend.Flush(); err != nil {
		return err
	}
	_, err := await[*pgproto3.CopyBothResponse](s)
	return err
}

// await returns the next message of type T.
func await[T pgproto3.BackendMessage](s *Stream) (none T, _ error) {
	for {
		message, err := s.frontend.Receive()
		if err != nil {
			return none, err
		}
		switch message := message.(type) {
		case T:
			return message, nil
		case *pgproto3.ErrorResponse:
			if message.Routine == "get_publication_oid" || message.Routine == "GetPublicationByName" {
				return none, ErrNoPublication
			}
			return none, pgconn.ErrorResponseToPgError(message)
		case *pgproto3.NoticeResponse:
			if message.Routine == "LoadPublications" { // since PostgreSQL 18, which skips the change
				return none, ErrNoPublication
			}
			s.logger.Warn("the server sent a notice", "message", message.Message, "detail", message.Detail)
		case *pgproto3.CopyDone, *pgproto3.CommandComplete:
			return none, errors.New("the server is shutting down")
		}
	}
}

// SetDeadline limits how long Receive reads from the network.
func (s *Stream) SetDeadline(t time.Time) {
	_ = s.conn.SetReadDeadline(t) // fails only on a closed connection, which Receive reports
}

// Receive returns the next message, which is valid until the next call, or nil at the deadline.
func (s *Stream) Receive() (*Message, error) {
	payload, err := await[*pgproto3.CopyData](s)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return &s.message, s.message.parse(payload.Data)
}

// Confirm lets the server discard the transactions that committed before lsn.
func (s *Stream) Confirm(lsn LSN) {
	s.confirmed.Store(uint64(lsn))
	select {
	case s.advanced <- struct{}{}:
	default:
	}
}

// report sends status updates, without which the server disconnects after wal_sender_timeout.
func (s *Stream) report(ctx context.Context, interval time.Duration) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-s.advanced:
		}
		status, lsn := []byte{pglogrepl.StandbyStatusUpdateByteID}, s.confirmed.Load()
		for range 3 { // the written, flushed and applied positions
			status = binary.BigEndian.AppendUint64(status, lsn)
		}
		status = binary.BigEndian.AppendUint64(status, uint64(time.Now().UnixMicro()-postgresEpoch))
		frame, _ := (&pgproto3.CopyData{Data: append(status, 0)}).Encode(nil) // fails only if huge
		if _, err := s.conn.Write(frame); err != nil {
			return // Receive will fail too, and may report the server's reason
		}
	}
}

// Close closes the connection, after which the server releases the slot.
func (s *Stream) Close() {
	s.cancel()
	s.running.Wait()
}
