package rawload

import (
	"context"
	"errors"
	"slices"
	"time"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/internal/base/wait"
	"odradek/internal/client/rawconn"
)

const (
	// SteadyConnections is the number of connections of a Steady. Each sends an equal share of the
	// records.
	SteadyConnections = 8
	// steadyInFlight is high enough that a working broker never blocks the sender.
	steadyInFlight = 1 << 16
	steadyBytes    = 100
)

// Steady is an open-loop producer: it sends small records at a fixed rate without waiting for
// acknowledgements, and records their latency.
type Steady struct {
	cancel    context.CancelFunc
	latencies [SteadyConnections][]time.Duration
	ended     chan error
}

// StartSteady starts producing rate records per second. The connections are assigned to the
// partitions in turn.
func StartSteady(ctx context.Context, dial connection.Dialer, to []Partition, rate int) *Steady {
	sending, cancel := context.WithCancel(ctx)
	s := &Steady{cancel: cancel, ended: make(chan error, SteadyConnections)}
	begin := time.Now()
	for i := range SteadyConnections {
		go func() { // exits on Stop or when ctx is done
			// Stagger the connections so that their requests do not coincide.
			interval := time.Second * SteadyConnections / time.Duration(rate)
			first := begin.Add(interval * time.Duration(i) / SteadyConnections)
			partition := to[i%len(to)]
			conn, err := dial(ctx, partition.Leader)
			if err == nil {
				pipeline := rawconn.NewPipeline(conn, steadyInFlight)
				err = s.send(sending, pipeline, i, partition, first, interval)
			}
			s.ended <- err
		}()
	}
	return s
}

// send produces one record per interval on connection i until ctx is done.
func (s *Steady) send(ctx context.Context, p *rawconn.Pipeline, i int, to Partition,
	at time.Time, interval time.Duration) (err error) {
	for ; err == nil; at = at.Add(interval) {
		if !wait.Sleep(ctx, time.Until(at)) {
			return p.Close()
		}
		records := batch.NewBuilder()
		records.Append(kafka.Timestamp(time.Now().UnixMilli()), nil, make([]byte, steadyBytes))
		request := ProduceRequest(to.Topic, to.Index, records.Build())
		sent := time.Now()
		err = p.Send(request, func(frame []byte) error {
			s.latencies[i] = append(s.latencies[i], time.Since(sent))
			_, err := DecodeProduce(frame)
			return err
		})
	}
	return err
}

// Stop waits for the outstanding acknowledgements and returns the latencies in ascending order.
func (s *Steady) Stop() ([]time.Duration, error) {
	s.cancel()
	var errs []error
	for range SteadyConnections {
		errs = append(errs, <-s.ended)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, clierr.Wrap("measure produce latency", err)
	}
	all := slices.Concat(s.latencies[:]...)
	slices.Sort(all)
	return all, nil
}
