package bench

import (
	"context"
	"errors"
	"slices"
	"time"

	"odradek/client/rawconn"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/netio/wait"
)

const (
	// steadyConnections is the number of connections of a steadyLoad. Each sends an equal share of the
	// records.
	steadyConnections = 8
	// steadyInFlight is high enough that a working broker never blocks the sender.
	steadyInFlight = 1 << 16
	steadyBytes    = 100
)

// steadyLoad is an open-loop producer: it sends small records at a fixed rate without waiting for
// acknowledgements, and records their latency.
type steadyLoad struct {
	cancel    context.CancelFunc
	latencies [steadyConnections][]time.Duration
	ended     chan error
}

// startSteady starts producing rate records per second. The connections are assigned to the
// partitions in turn.
func startSteady(ctx context.Context, dial connection.Dialer, to []rawPartition,
	rate int) *steadyLoad {
	sending, cancel := context.WithCancel(ctx)
	s := &steadyLoad{cancel: cancel, ended: make(chan error, steadyConnections)}
	begin := time.Now()
	for i := range steadyConnections {
		go func() { // exits on Stop or when ctx is done
			// Stagger the connections so that their requests do not coincide.
			interval := time.Second * steadyConnections / time.Duration(rate)
			first := begin.Add(interval * time.Duration(i) / steadyConnections)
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
func (s *steadyLoad) send(ctx context.Context, p *rawconn.Pipeline, i int, to rawPartition,
	at time.Time, interval time.Duration) (err error) {
	for ; err == nil; at = at.Add(interval) {
		if !wait.Sleep(ctx, time.Until(at)) {
			return p.Close()
		}
		records := batch.NewBuilder()
		records.Append(kafka.Timestamp(time.Now().UnixMilli()), nil, make([]byte, steadyBytes))
		request := produceRequest(to.Topic, to.Index, records.Build())
		sent := time.Now()
		err = p.Send(request, func(frame []byte) error {
			s.latencies[i] = append(s.latencies[i], time.Since(sent))
			_, err := decodeProduce(frame)
			return err
		})
	}
	return err
}

// Stop waits for the outstanding acknowledgements and returns the latencies in ascending order.
func (s *steadyLoad) Stop() ([]time.Duration, error) {
	s.cancel()
	var errs []error
	for range steadyConnections {
		errs = append(errs, <-s.ended)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, clierr.Wrap("measure produce latency", err)
	}
	all := slices.Concat(s.latencies[:]...)
	slices.Sort(all)
	return all, nil
}
