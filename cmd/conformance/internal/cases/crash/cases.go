package crash

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/conformance/internal/clients"
	"odradek/cmd/conformance/internal/command"
	"odradek/cmd/conformance/internal/suite"
)

const (
	// killCount is how often a broker is killed under load; every kill counts.
	killCount = 5
	// loadInterval is between two copies of the lines: the load is to last as long as
	// the kills do, and not to grow beyond what is compared in memory.
	loadInterval = 20 * time.Millisecond
	// pollInterval is how often a partition is asked how far it has come.
	pollInterval = 5 * time.Millisecond
)

// Cases stop the broker in every way.
func Cases() []suite.Case {
	return []suite.Case{
		{Name: "crash/clean-stop", Run: func(ctx context.Context, s *suite.Suite) error {
			if s.Broker == nil {
				return suite.ErrExternal
			}
			topic, err := s.NumberedTopic(ctx)
			if err != nil {
				return err
			}
			if err := s.Broker.Stop(); err != nil {
				return err
			}
			if err := s.Broker.Start(ctx); err != nil {
				return err
			}
			return s.Steps(ctx, [2]string{"offsets " + topic, topic + "\t0\t0\t100\t100"})
		}},
		{Name: "crash/kill-9", Run: killUnderLoad},
	}
}

// repeatingReader gives out the same lines again and again until it is told that it
// is enough; the copy that was begun is then given to its end.
type repeatingReader struct {
	lines  []byte
	stop   chan struct{}
	rest   []byte // of the copy in work
	copies int    // begun
}

// Read implements io.Reader.
func (e *repeatingReader) Read(p []byte) (int, error) {
	if len(e.rest) == 0 {
		select {
		case <-e.stop:
			return 0, io.EOF
		case <-time.After(loadInterval):
		}
		e.rest = e.lines
		e.copies++
	}
	n := copy(p, e.rest)
	e.rest = e.rest[n:]
	return n, nil
}

// killUnderLoad kills the broker while our own command line produces; it must go
// on after each restart, and every line must be there once, in order.
func killUnderLoad(ctx context.Context, s *suite.Suite) error {
	if s.Broker == nil {
		return suite.ErrExternal
	}
	topic, err := s.CreateTopic(ctx, 1)
	if err != nil {
		return err
	}
	load := &repeatingReader{lines: suite.ExampleLines(), stop: make(chan struct{})}
	done := make(chan error, 1)
	go func() {
		done <- command.Stream(ctx, load, io.Discard, s.Binary, "produce", topic,
			"--batch-bytes", "120000", "--bootstrap", s.Bootstrap)
	}()
	end := int64(0)
	for round := range killCount {
		if end, err = RestartAfter(ctx, s, topic, end, done); err != nil {
			close(load.stop)
			return fmt.Errorf("kill %d: %w", round+1, err)
		}
	}
	// The load goes on after the last restart, too.
	_, err = awaitOffset(ctx, s, topic, end, done)
	close(load.stop)
	if err != nil {
		return err
	}
	if err := <-done; err != nil {
		return err
	}
	var got bytes.Buffer
	if err := s.CLI().Consume(ctx, topic, &got); err != nil {
		return err
	}
	return suite.Equal(got.Bytes(), bytes.Repeat(load.lines, load.copies))
}

// RestartAfter kills the broker as soon as the topic's partition 0 has grown beyond
// an offset, and starts it again. It returns how far the partition was, and fails
// if the load, whose end done tells, ended before.
func RestartAfter(
	ctx context.Context, s *suite.Suite, topic string, offset int64, done <-chan error,
) (int64, error) {
	end, err := awaitOffset(ctx, s, topic, offset, done)
	if err != nil {
		return 0, err
	}
	select {
	case err := <-done:
		return 0, errors.Join(err, errProducerExited)
	default:
	}
	s.Broker.Kill()
	return end, s.Broker.Start(ctx)
}

var errProducerExited = errors.New("the producer finished early")

// awaitOffset waits until the topic's partition 0 has grown beyond an offset.
func awaitOffset(
	ctx context.Context, s *suite.Suite, topic string, offset int64, done <-chan error,
) (int64, error) {
	client, err := s.Franz().Open(kgo.MetadataMinAge(50 * time.Millisecond))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	for {
		end, err := clients.EndOffset(ctx, client, topic)
		if err != nil || end > offset {
			return end, err
		}
		select {
		case err := <-done:
			return 0, errors.Join(err, errProducerExited)
		case <-ctx.Done():
			return 0, fmt.Errorf("the partition is at %d, not beyond %d: %w", end, offset, ctx.Err())
		case <-time.After(pollInterval):
		}
	}
}
