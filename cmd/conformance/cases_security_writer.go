package main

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
)

const (
	// roundRecords is how many records a loadWriter sends before it waits for their answers.
	roundRecords = 10
	// visitRounds is after how many rounds a loadWriter that reconnects does so.
	visitRounds = 5
	// roundPause and failurePause leave processor time to the commands that make the changes.
	roundPause   = 5 * time.Millisecond
	failurePause = 100 * time.Millisecond
)

// revocation is a change that takes a right away.
type revocation struct {
	// begun is set before the change is asked for, holds when the broker is known to have it.
	begun, holds atomic.Bool
	// sparesOpen: connections from before the change go on.
	sparesOpen bool
	// refusal matches the error that those get who have lost the right.
	refusal *regexp.Regexp
}

// by makes the change with a function that returns once the broker has it.
func (r *revocation) by(change func() error) error {
	r.begun.Store(true)
	err := change()
	r.holds.Store(err == nil)
	return err
}

// loadWriter is a producer of franz-go that writes 0, 1, 2 and so on to a topic of its own.
type loadWriter struct {
	name, topic string
	options     []kgo.Opt
	reconnects  bool
	// revoked is nil if the writer may write to the end.
	revoked *revocation

	// rounds counts all that have ended; refusals the late ones that got revoked.refusal.
	rounds, refusals atomic.Int64
	// fault is the first error that no revocation explains, or the first late acknowledgement.
	fault firstError

	// records, by their numbers, and clients belong to run until it returns.
	records []loadRecord
	clients int
}

// loadRecord is late if it was begun when its writer must have been refused.
type loadRecord struct{ acknowledged, late bool }

// run writes until stop is set and its round has ended.
func (w *loadWriter) run(ctx context.Context, stop *atomic.Bool) {
	for !stop.Load() && ctx.Err() == nil && w.fault.get() == nil {
		w.visit(ctx, stop)
	}
}

// visit writes with a new client, until that has trouble with a connection or is due to reconnect.
func (w *loadWriter) visit(ctx context.Context, stop *atomic.Bool) {
	late := w.revoked != nil && w.revoked.holds.Load()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	client, err := kgo.NewClient(append(slices.Clip(w.options), kgo.ProducerLinger(0),
		kgo.WithHooks(connectionWatch(cancel)), kgo.DisableClientMetrics())...)
	if err != nil {
		w.fault.set(err)
		return
	}
	defer client.Close()
	w.clients++
	for round := 0; !stop.Load() && (!w.reconnects || round < visitRounds); round++ {
		late = late || w.revoked != nil && !w.revoked.sparesOpen && w.revoked.holds.Load()
		err := w.write(ctx, client, late)
		w.rounds.Add(1)
		switch {
		case err == nil && late:
			w.fault.set(errors.New("records are acknowledged after the revocation"))
		case err == nil:
			time.Sleep(roundPause)
			continue
		case w.revoked == nil || !w.revoked.begun.Load():
			w.fault.set(fmt.Errorf("before record %d: %w", len(w.records), err))
		case late && w.revoked.refusal.MatchString(err.Error()):
			w.refusals.Add(1)
		}
		time.Sleep(failurePause)
		if ctx.Err() != nil || w.fault.get() != nil {
			return
		}
	}
}

// write is one round.
func (w *loadWriter) write(ctx context.Context, client *kgo.Client, late bool) (err error) {
	type answer struct {
		number int
		err    error
	}
	answers := make(chan answer, roundRecords)
	for range roundRecords {
		number := len(w.records)
		w.records = append(w.records, loadRecord{late: late})
		client.Produce(ctx, &kgo.Record{Topic: w.topic, Value: fmt.Append(nil, number)},
			func(_ *kgo.Record, err error) { answers <- answer{number, err} })
	}
	for range roundRecords {
		select {
		case a := <-answers:
			w.records[a.number].acknowledged = a.err == nil
			err = cmp.Or(err, a.err)
		case <-ctx.Done():
		}
	}
	return cmp.Or(context.Cause(ctx), err)
}

// judge compares the topic's values with what the writer was told.
func (w *loadWriter) judge(values []string) error {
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
	return w.fault.get()
}

// connectionWatch is told of a client's failed connections and requests, which its retries would
// hide.
type connectionWatch func(error)

func (tell connectionWatch) OnBrokerConnect(
	_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error,
) {
	if err != nil {
		tell(err)
	}
}

func (tell connectionWatch) OnBrokerE2E(_ kgo.BrokerMetadata, _ int16, e kgo.BrokerE2E) {
	if err := e.Err(); err != nil {
		tell(err)
	}
}

// dialTLS also returns the serial number of the broker's certificate.
func dialTLS(ctx context.Context, address string, config *tls.Config) (net.Conn, string, error) {
	conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, "", err
	}
	return conn, conn.(*tls.Conn).ConnectionState().PeerCertificates[0].SerialNumber.String(), nil
}
