package stage

import (
	"context"
	"errors"
	"fmt"
	"time"

	"odradek/core/base/readable"
	"odradek/lab/scenario"
)

// The bounds count simulated work, so that a run ends in the same place on every machine.
const (
	// workMax is in turns of an event loop, each of which takes a few microseconds.
	workMax = 10_000_000
	// bytesMax bounds the network traffic, and so the contents of the disks, which are in memory.
	bytesMax = 512 << 20
	// recordedMax bounds the entries of a timeline, and recordedBytesMax their payloads.
	recordedMax      = 200_000
	recordedBytesMax = 64 << 20
	// finalTime is allowed beyond scenario.TimeMax, for creating topics and for the final reads.
	finalTime = 5 * time.Minute
)

var errTooMuchWork = errors.New("the scenario exceeds the simulator's limit on work; " +
	"use fewer records, shorter waits or longer intervals in its settings")

// usage counts what a run has used.
type usage struct {
	changes, work, bytes int
	// records counts the events of the history and their records.
	records int
	// storyBytes is the size of the story's text.
	storyBytes int
}

// Now returns the simulated time since the nodes first booted.
func (s *Stage) Now() time.Duration { return time.Duration(s.World.Now()) }

// After schedules fn.
func (s *Stage) After(d time.Duration, fn func()) {
	s.World.RunAt(s.World.Now().Plus(d), func() {
		s.Changed()
		fn()
	})
}

// Changed makes Await check its condition after the current event.
func (s *Stage) Changed() {
	s.changes++
	s.work++
}

// Charge counts work that the simulation does not see, in turns.
func (s *Stage) Charge(work int) { s.work += work }

// CountTraffic counts bytes on the network.
func (s *Stage) CountTraffic(bytes int) { s.bytes += bytes }

// Records returns the size of the history, which determines the cost of inspecting the run.
func (s *Stage) Records() int { return s.records }

// Sleep runs the world for d. Its errors are those of Await.
func (s *Stage) Sleep(d time.Duration) error {
	_, err := s.Await(d, func() bool { return false })
	return err
}

// Await runs the world until done returns true, but at most for limit. It calls done at the start,
// after every change and at the limit. After an error, the run cannot continue.
func (s *Stage) Await(limit time.Duration, done func() bool) (ok bool, err error) {
	left := s.startedAt + scenario.TimeMax + finalTime - s.Now()
	until := s.World.Now().Plus(min(limit, left))
	seen := -1
	stopped := s.runWhile(until, func() bool {
		if seen != s.changes {
			seen = s.changes
			s.limitRecording()
			err = s.Err()
			ok = err == nil && done()
		}
		return !ok && err == nil
	})
	switch {
	case stopped:
		return ok, err
	case !s.World.RunUntil(until):
		return false, s.World.Failure()
	case limit > left:
		return false, scenario.ErrTooLong
	}
	return done(), nil
}

// Err returns the reason why the run cannot continue, or nil. A *sim.Failure is a bug in Odradek.
func (s *Stage) Err() error {
	switch {
	case s.ruleErr != nil:
		return s.ruleErr
	case s.World.Failure() != nil:
		return s.World.Failure()
	case s.Context.Err() != nil:
		return context.Cause(s.Context)
	case s.work > workMax:
		return errTooMuchWork
	case s.bytes > bytesMax:
		return fmt.Errorf("a scenario sends at most %d MiB over the network", bytesMax>>20)
	}
	return nil
}

func (s *Stage) limitRecording() {
	r := s.World.Trace().Recording
	if r == nil {
		return
	}
	entries := len(r.Messages) + len(r.Disk) + len(r.Notes) + len(r.Connections)
	if entries < recordedMax && s.bytes < recordedBytesMax {
		return
	}
	s.Note("the timeline is full, and ends at " + readable.Seconds(s.Now(), 3))
	s.World.Trace().Recording = nil
	if !r.Partitions.Full {
		r.Partitions.Full = true
		r.Partitions.FullAt = s.World.Now()
	}
}
