package jepsen

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/jepsen/history"
	"odradek/jepsen/history/recording"
	"odradek/netio/wait"
)

const (
	retryBackoff = 200 * time.Millisecond
	pollInterval = 200 * time.Millisecond
	// linger is the shortest time between a session's batches.
	linger = 5 * time.Millisecond
	// batchRecordsMax limits the records with which a session catches up after a slow response.
	batchRecordsMax = 1000
)

// produceSteadily sends a record every interval, from due on, until ctx is done. It drops the
// records that become due while the partition is unavailable.
func (s *partitionSession) produceSteadily(ctx context.Context, due time.Time,
	interval time.Duration) {
	for wait.Sleep(ctx, max(time.Until(due), linger)) {
		count := 1 + time.Since(due)/interval
		due = due.Add(count * interval)
		err := s.attempt(ctx, func() error {
			// The last send gets its outcome too.
			_, err := s.send(context.WithoutCancel(ctx), int(min(count, batchRecordsMax)))
			return err
		})
		if err != nil {
			s.run.noteError(err)
			due = time.Now().Add(max(retryBackoff, interval))
		} else {
			s.run.produced.Store(true)
		}
	}
}

// consume follows the partition until ctx is done.
func (s *partitionSession) consume(ctx context.Context) {
	var next int64
	for wait.Sleep(ctx, pollInterval) {
		err := s.attempt(ctx, func() error {
			offset, err := s.poll(ctx, next)
			if errors.Is(err, kerr.OffsetOutOfRange) {
				offset, err = s.listOffset(ctx, latest)
			}
			if err == nil {
				next = max(offset, 0)
			}
			return err
		})
		s.run.noteError(err)
	}
}

// poll records a fetch, and returns the next offset.
func (s *partitionSession) poll(ctx context.Context, offset int64) (int64, error) {
	call := s.call()
	call.Offset = &offset
	poll := s.run.recorder.Invoke(history.Poll, call)
	page, err := s.fetch(ctx, offset)
	if err != nil {
		poll.Fail(err.Error())
		return 0, err
	}
	poll.OK(page.Result())
	return page.Next, nil
}

// readAll reads the whole partition. It first commits a record through the same broker, because a
// deposed leader, or a new one whose high watermark lags, would make records appear lost.
func (s *partitionSession) readAll(ctx context.Context) error {
	last, err := s.send(ctx, 1)
	if err != nil {
		return err
	}
	start, err := s.listOffset(ctx, earliest)
	if err != nil {
		return err
	}
	return s.run.recorder.FinalRead(s.call(), start, last+1,
		func(offset int64) (recording.Page, error) { return s.fetch(ctx, offset) })
}
