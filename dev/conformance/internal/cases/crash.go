package cases

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

const (
	// crashKillCount is the number of kills while the producer runs.
	crashKillCount = 5
	// repeatInterval is the delay before each repetition of the input lines. It throttles the
	// producer, which runs through all the kills, so that its output is small enough to compare in
	// memory.
	repeatInterval = 20 * time.Millisecond
	// endOffsetInterval is the delay between checks of the end offset.
	endOffsetInterval = 5 * time.Millisecond
)

// crashCases stop or kill the broker, and check that it loses and duplicates no record.
func crashCases() []suite.Case {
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

// repeatingReader repeats lines until stop is closed, and then finishes the current copy.
type repeatingReader struct {
	lines  []byte
	stop   chan struct{}
	rest   []byte // unread part of the current copy
	copies int    // copies started so far, including the current one
}

// Read implements io.Reader.
func (r *repeatingReader) Read(p []byte) (int, error) {
	if len(r.rest) == 0 {
		select {
		case <-r.stop:
			return 0, io.EOF
		case <-time.After(repeatInterval):
		}
		r.rest = r.lines
		r.copies++
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// killUnderLoad kills the broker while the CLI produces. The producer must resume after each
// restart, and every line must be stored once, in order.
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
		done <- tools.Stream(ctx, load, io.Discard, s.Binary, "produce", topic, "--raw",
			"--batch-bytes", "120000", "--bootstrap", s.Bootstrap)
	}()
	end := int64(0)
	for round := range crashKillCount {
		if end, err = restartAfter(ctx, s, topic, end, done); err != nil {
			close(load.stop)
			return fmt.Errorf("kill %d: %w", round+1, err)
		}
	}
	// The producer must also resume after the last restart.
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

// restartAfter kills and restarts the broker as soon as the end offset of partition 0 exceeds
// offset, and returns that end offset. done receives the producer's result; it is an error if the
// producer exits before the kill.
func restartAfter(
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

// awaitOffset waits until the end offset of partition 0 exceeds offset, and returns it.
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
		case <-time.After(endOffsetInterval):
		}
	}
}
