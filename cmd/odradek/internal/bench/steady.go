package bench

import (
	"context"
	"errors"
	"slices"
	"time"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/rawconn"
	"odradek/core/batch"
	"odradek/core/kafka"
)

const (
	// steadyConnections share the rate; each has a partition of its own.
	steadyConnections = 8
	// steadyInFlight is more than a broker leaves unanswered without having failed.
	steadyInFlight = 1 << 16
	steadyBytes    = 100
)

// steadyLoad sends small records at a fixed rate, each at its time whether or not the earlier
// ones were acknowledged, and notes how long the acknowledgements take.
type steadyLoad struct {
	cancel context.CancelFunc
	took   [steadyConnections][]time.Duration
	ended  chan error
}

// startSteady begins to send, to the leaders of the partitions of a topic.
func startSteady(
	ctx context.Context, dial connection.Dialer, topic string, leaders []string, rate int,
) *steadyLoad {
	sending, cancel := context.WithCancel(ctx)
	s := &steadyLoad{cancel: cancel, ended: make(chan error, steadyConnections)}
	begin := time.Now()
	for i, address := range leaders {
		go func() { // ends with end, or the context
			// The connections take turns, so that no two send at the same time.
			every := time.Second * steadyConnections / time.Duration(rate)
			first := begin.Add(every * time.Duration(i) / steadyConnections)
			conn, err := dial(ctx, address)
			if err == nil {
				err = s.send(sending, rawconn.NewPipeline(conn, steadyInFlight), topic, int32(i), first, every)
			}
			s.ended <- err
		}()
	}
	return s
}

// send sends one record after the other until the context ends.
func (s *steadyLoad) send(ctx context.Context, p *rawconn.Pipeline, topic string, partition int32,
	at time.Time, every time.Duration) (err error) {
	for ; err == nil; at = at.Add(every) {
		select {
		case <-ctx.Done():
			return p.Close()
		case <-time.After(time.Until(at)):
		}
		records := batch.NewBuilder()
		records.Append(kafka.Timestamp(time.Now().UnixMilli()), nil, make([]byte, steadyBytes))
		request := produceRequest(topic, partition, records.Build())
		sent := time.Now()
		err = p.Send(request, func(answer []byte) error {
			s.took[partition] = append(s.took[partition], time.Since(sent))
			_, err := produced(answer)
			return err
		})
	}
	return err
}

// end stops sending, waits for what is not acknowledged yet, and returns how long all took,
// the shortest first.
func (s *steadyLoad) end() ([]time.Duration, error) {
	s.cancel()
	var errs []error
	for range steadyConnections {
		errs = append(errs, <-s.ended)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, clierr.Wrap("produce beside", err)
	}
	every := slices.Concat(s.took[:]...)
	slices.Sort(every)
	return every, nil
}
