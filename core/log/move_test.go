package log_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// movingLog is a log that moves back and forth between two disks while it changes.
type movingLog struct {
	log    *log.Log
	random *rand.Rand
	// batches has the batch of each offset, and flushed is the end of those that must survive.
	batches []batch.Batch
	flushed kafka.Offset
	// home is the index of the disk that has the log, and switches counts the completed moves.
	home, switches int
}

func (m *movingLog) change(t *task.Task) (err error) {
	l := m.log
	switch m.random.IntN(10) {
	case 0:
		to := max(l.LogEndOffset()-2, l.LogStartOffset())
		m.flushed = min(m.flushed, to)
		err = l.Truncate(t, to)
	case 1, 2:
		err = l.DeleteRecords(m.flushed - 6)
	default:
		b, at := records(1, 100+m.random.IntN(900), 1000), l.LogEndOffset()
		if _, _, err = l.Append(b, 1); err == nil {
			m.batches = append(m.batches[:at], b)
		} else if errors.Is(err, journal.ErrCongested) {
			err = nil
		}
	}
	if err == nil {
		m.flushed = l.FlushedEndOffset()
	}
	return err
}

// run moves the log until a disk fails.
func (m *movingLog) run(t *task.Task, nodes [2]*node) error {
	t.Loop().Spawn("load", func(t *task.Task) {
		for m.change(t) == nil {
			for range m.random.IntN(20) {
				t.Yield()
			}
		}
	})
	for {
		move, err := m.log.NewMove(nodes[1-m.home].home)
		if err != nil {
			return err
		}
		for err = log.ErrInterrupted; errors.Is(err, log.ErrInterrupted); {
			t.Yield()
			if err = move.Copy(t, 700, func(int64) error { t.Yield(); return nil }); err == nil {
				err = move.Switch(t)
			}
		}
		if err == nil {
			m.home, m.switches = 1-m.home, m.switches+1
		}
		if move.End(t); err != nil {
			return err
		}
	}
}

// check recovers the disk that had the log or, if the log has left it, the other one.
func (m *movingLog) check(t *task.Task, disks [2]*disktest.Disk) error {
	for _, disk := range []*disktest.Disk{disks[m.home], disks[1-m.home]} {
		n, err := boot(t, disk.PowerLoss(m.random.IntN), smallJournal())
		if err != nil {
			return err
		}
		if _, found := n.recovered.Find(partition(0)); !found {
			continue
		}
		l, err := n.openOne(t, 0, log.DefaultConfig())
		if err != nil || l.LogEndOffset() < m.flushed || l.LogStartOffset() < m.log.FlushedStartOffset() {
			return fmt.Errorf("flushed changes up to offset %d are lost: %v", m.flushed, err)
		}
		batches, err := contents(t, l)
		for _, b := range batches {
			if at := b.BaseOffset(); at < m.flushed && !bytes.Equal(b, m.batches[at]) {
				return fmt.Errorf("offset %d has another batch", at)
			}
		}
		return errors.Join(err, l.Failed())
	}
	return errors.New("neither disk has the log")
}

func TestMoveSurvivesPowerLossAndDiskFailure(t *testing.T) {
	suite.LongOnly(t)
	const seeds = 150
	switches := 0
	for seed := range uint64(seeds) {
		m := &movingLog{random: rand.New(rand.NewPCG(seed, 0))}
		disks, loop := [2]*disktest.Disk{disktest.New(), disktest.New()}, task.NewLoop(0)
		config := log.DefaultConfig()
		config.SegmentBytes, config.IndexIntervalBytes, config.FileDeleteDelayMs = 3000, 500, 0
		var nodes [2]*node
		var errs [3]error
		drive(loop, 0, func(tt *task.Task) {
			nodes[0], errs[0] = boot(tt, disks[0], smallJournal())
			nodes[1], errs[1] = boot(tt, disks[1], smallJournal())
			m.log, errs[2] = nodes[0].openOne(tt, 0, config)
		})
		if err := errors.Join(errs[:]...); err != nil {
			t.Fatal(err)
		}
		operations := m.random.IntN(1000)
		disks[seed%2].Before = func(disktest.Op) error {
			if operations--; operations < 0 {
				return env.ErrIO
			}
			return nil
		}
		drive(loop, 1+m.random.IntN(800), func(tt *task.Task) {
			if err := m.run(tt, nodes); !errors.Is(err, env.ErrIO) {
				t.Errorf("seed %d: %v", seed, err)
			}
		})
		recovery := task.NewLoop(0)
		drive(recovery, 0, func(tt *task.Task) {
			if err := m.check(tt, disks); err != nil {
				t.Errorf("seed %d: %v", seed, err)
			}
		})
		recovery.Close()
		loop.Close()
		switches += m.switches
	}
	if switches < seeds {
		t.Errorf("only %d moves completed", switches)
	}
}
