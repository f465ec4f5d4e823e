package cases

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/clients"
)

const (
	// roundRecords is the number of records that a loadWriter sends before it waits for the responses.
	roundRecords = 10
	// roundsPerClient is the number of rounds after which a reconnecting loadWriter reconnects.
	roundsPerClient = 5
	// A loadWriter sleeps for roundPause after a successful round and for failurePause after a failed
	// one. This leaves CPU time for the admin commands.
	roundPause   = 5 * time.Millisecond
	failurePause = 100 * time.Millisecond
)

// revocation is a change that removes a credential or a permission.
type revocation struct {
	// requested is set before the change is sent. applied is set once the broker is known to enforce
	// it.
	requested, applied atomic.Bool
	// keepsConnections is set if existing connections keep working.
	keepsConnections bool
	// wantError matches the error that a revoked client receives.
	wantError *regexp.Regexp
}

// apply calls change, which must return only when the broker enforces the revocation.
func (r *revocation) apply(change func() error) error {
	r.requested.Store(true)
	err := change()
	r.applied.Store(err == nil)
	return err
}

// loadWriter is a franz-go producer that writes 0, 1, 2 and so on to its own topic.
type loadWriter struct {
	name, topic string
	options     []kgo.Opt
	reconnects  bool
	// revoked is nil if the writer never loses access.
	revoked *revocation

	// rounds counts the completed rounds. rejections counts the rounds that started after the
	// revocation took effect and failed with revoked.wantError.
	rounds, rejections atomic.Int64
	// failure is the first unexpected error. An acknowledgement of a record sent after the revocation
	// also counts as an error.
	failure clients.FirstError

	// records is indexed by record number, and clients counts the clients created. While run is
	// executing, no other goroutine may access either field.
	records []loadRecord
	clients int
}

// loadRecord is the outcome of one record. late is set if the record was sent after the revocation
// took effect for its writer.
type loadRecord struct{ acknowledged, late bool }

// run writes until stop is set. It completes the current round before it returns.
func (w *loadWriter) run(ctx context.Context, stop *atomic.Bool) {
	for !stop.Load() && ctx.Err() == nil && w.failure.Get() == nil {
		w.runClient(ctx, stop)
	}
}

// runClient writes with a new client until a connection fails or the writer is due to reconnect.
func (w *loadWriter) runClient(ctx context.Context, stop *atomic.Bool) {
	late := w.revoked != nil && w.revoked.applied.Load()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	client, err := kgo.NewClient(append(slices.Clip(w.options), kgo.ProducerLinger(0),
		kgo.WithHooks(failureHook(cancel)), kgo.DisableClientMetrics())...)
	if err != nil {
		w.failure.Set(err)
		return
	}
	defer client.Close()
	w.clients++
	for round := 0; !stop.Load() && (!w.reconnects || round < roundsPerClient); round++ {
		late = late || w.revoked != nil && !w.revoked.keepsConnections && w.revoked.applied.Load()
		err := w.write(ctx, client, late)
		w.rounds.Add(1)
		switch {
		case err == nil && late:
			w.failure.Set(errors.New("records are acknowledged after the revocation"))
		case err == nil:
			time.Sleep(roundPause)
			continue
		case w.revoked == nil || !w.revoked.requested.Load():
			w.failure.Set(fmt.Errorf("before record %d: %w", len(w.records), err))
		case late && w.revoked.wantError.MatchString(err.Error()):
			w.rejections.Add(1)
		}
		time.Sleep(failurePause)
		if ctx.Err() != nil || w.failure.Get() != nil {
			return
		}
	}
}

// write sends one round of records and waits for the responses.
func (w *loadWriter) write(ctx context.Context, client *kgo.Client, late bool) (err error) {
	type response struct {
		number int
		err    error
	}
	responses := make(chan response, roundRecords)
	for range roundRecords {
		number := len(w.records)
		w.records = append(w.records, loadRecord{late: late})
		client.Produce(ctx, &kgo.Record{Topic: w.topic, Value: fmt.Append(nil, number)},
			func(_ *kgo.Record, err error) { responses <- response{number, err} })
	}
	for range roundRecords {
		select {
		case r := <-responses:
			w.records[r.number].acknowledged = r.err == nil
			err = cmp.Or(err, r.err)
		case <-ctx.Done():
		}
	}
	return cmp.Or(context.Cause(ctx), err)
}

// check compares the topic's values with the acknowledgements that the writer received.
func (w *loadWriter) check(values []string) error {
	stored, last := make([]bool, len(w.records)), -1
	for _, value := range values {
		number, err := strconv.Atoi(value)
		if err != nil || number <= last || number >= len(w.records) {
			return fmt.Errorf("record %q follows %d, of %d written", value, last, len(w.records))
		}
		stored[number], last = true, number
	}
	for number, r := range w.records {
		if r.acknowledged && !stored[number] {
			return fmt.Errorf("acknowledged record %d is missing", number)
		}
		if r.late && stored[number] {
			return fmt.Errorf("record %d was sent after the revocation but was stored", number)
		}
	}
	return w.failure.Get()
}

// failureHook is a franz-go hook that reports each failed connection or request. The client's
// retries would otherwise hide them.
type failureHook func(error)

func (report failureHook) OnBrokerConnect(
	_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error,
) {
	if err != nil {
		report(err)
	}
}

func (report failureHook) OnBrokerE2E(_ kgo.BrokerMetadata, _ int16, e kgo.BrokerE2E) {
	if err := e.Err(); err != nil {
		report(err)
	}
}

// dialTLS connects to a broker, and also returns the serial number of its certificate.
func dialTLS(ctx context.Context, address string, config *tls.Config) (net.Conn, string, error) {
	conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, "", err
	}
	return conn, conn.(*tls.Conn).ConnectionState().PeerCertificates[0].SerialNumber.String(), nil
}
