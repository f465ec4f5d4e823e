package steptest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// role is a set of exclusive uses of a log. Actions that share one never overlap, because the API
// forbids that or the broker has only one task for them.
type role uint

const (
	appending role = 1 << iota
	owning
	deleting
	reading
	cleaning
	moving
	tiering
	repairing

	resetting = appending | owning | deleting | reading
	crashing  = ^role(0)
)

// action is an operation on the log, with its effect on the model. After an error it is retried.
type action struct {
	name  string
	roles role
	run   func(*process, *task.Task) error
}

func actions() []action {
	return []action{
		{"append", appending, script("iAt")},
		{"append and roll", appending, script("Ei_ppCi")},
		{"append after a long gap", appending, script("p~p")},
		{"checkpoint", 0, (*process).checkpoint},
		{"read", reading, (*process).read},
		{"expire producers", 0, (*process).expireProducers},
		{"delete records", deleting, (*process).deleteRecords},
		{"retention", 0, (*process).retain},
		{"truncate the tail", appending | owning, truncateTo(90)},
		{"truncate segments", appending | owning, truncateTo(45)},
		{"start later", resetting, startAt(func(h *history) kafka.Offset { return h.end + 10 })},
		{"start earlier", resetting, startAt(func(h *history) kafka.Offset { return h.start / 2 })},
		{"continue after remote records", resetting, (*process).continueAt},
		{"offload", tiering, (*process).offload},
		{"repair", repairing | reading, (*process).repair},
		{"compact", cleaning, (*process).compact},
		{"recreate", owning, (*process).recreate},
		{"set aside", owning, (*process).setAside},
		{"shut down", owning, (*process).shutDown},
		{"recover from a kill", crashing, (*process).kill},
		{"recover from a power loss", crashing, (*process).losePower},
		{"move", moving, (*process).move},
	}
}

// fill creates a log with deleted records, several segments and epochs, a gap, transactions in
// every state, and a tail that is not synced.
func (p *process) fill(t *task.Task) error {
	if err := p.create(t); err != nil {
		return err
	}
	if err := p.write(t, "ppippitpEAt_pCittp"); err != nil {
		return err
	}
	p.model.committed = 5
	p.model.deleteBefore(5)
	if err := errors.Join(p.log.DeleteRecords(5), p.checkpoint(t)); err != nil {
		return err
	}
	t.Sleep(cleanupTime)
	return p.write(t, "EAt")
}

func script(letters string) func(*process, *task.Task) error {
	return func(p *process, t *task.Task) error { return p.write(t, letters) }
}

// write appends a record for each letter of a kind, and waits until they are flushed. E begins an
// epoch. An underscore begins one that gets no record, followed by a gap from the next leader. A
// tilde is a gap that no segment can span.
func (p *process) write(t *task.Task, letters string) error {
	l, m, h := p.log, p.model, p.model.history
	var gap kafka.Offset
	for _, letter := range letters {
		switch letter {
		case 'E':
			m.epoch++
		case '_':
			if !l.Paused() {
				l.BeginEpoch(m.epoch + 1)
			}
			m.epoch += 2
			gap = 2
		case '~':
			gap = 1 << 32
		default:
			m.number++
			r := record{kind: kind(letter), offset: h.end + gap, epoch: m.epoch, number: m.number}
			if err := h.append(t, l, r); err != nil {
				return err
			}
			gap = 0
		}
	}
	return l.AwaitFlushed(t, h.end, kafka.Never)
}

// append appends a record as a follower. A marker ends the oldest open transaction.
func (h *history) append(t *task.Task, l *log.Log, r record) error {
	r.producer = kafka.ProducerID(100 + r.number)
	if open := h.firstOpen(h.end); r.isMarker() && open != nil {
		r.producer = open.producer
	} else if r.kind == idempotent {
		r.producer = 1
	}
	b := r.build()
	// A crash during the call may keep the record.
	end := h.end
	for {
		h.records = append(h.records, r)
		h.end = r.offset + 1
		err := l.AppendFetched(b)
		if err == nil {
			return nil
		}
		h.truncate(end)
		if !errors.Is(err, journal.ErrCongested) {
			return err
		}
		if err := l.AwaitReady(t, len(b), kafka.Never); err != nil {
			return err
		}
	}
}

func (p *process) awaitJournal(t *task.Task) error {
	j := p.homes[p.model.home].Journal
	return j.Await(t, j.Appended(), kafka.Never)
}

func (p *process) checkpoint(t *task.Task) error {
	l, h, j := p.log, p.model.history, p.homes[p.model.home].Journal
	end, rewrites := min(h.end, h.truncatingTo), l.Rewrites()
	err := l.Checkpoint(t)
	if errors.Is(err, env.ErrIO) {
		j.Fail(err) // as the journal does
	}
	if err == nil {
		err = j.Await(t, j.Appended(), kafka.Never)
	}
	if err == nil && l.Failed() == nil && l.Rewrites() == rewrites {
		h.syncedEnd = max(h.syncedEnd, end)
	}
	return err
}

// read checks the stable records, and opens every segment as a follower that catches up does.
func (p *process) read(t *task.Task) error {
	l, h := p.log, p.model.history
	if h.corrupt != nil {
		return nil
	}
	end := h.stableEnd(h.commitPart(40))
	for i := 0; i < len(h.records) && h.records[i].offset < h.truncatingTo; i++ {
		var err error
		switch r := &h.records[i]; {
		case r.offset < h.localStart:
		case r.offset < end:
			_, err = h.checkRecord(t, l, r)
		default:
			_, err = l.ReadCold(t, r.offset, h.truncatingTo, 1, true)
		}
		if errors.Is(err, log.ErrOutOfRange) || errors.Is(err, log.ErrOffloaded) {
			return log.ErrInterrupted
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *process) expireProducers(*task.Task) error {
	for i := range p.model.records {
		p.model.records[i].expired = true
	}
	_, err := p.log.RetentionStep(wall+2*kafka.Timestamp(p.config().ProducerExpirationMs), 0)
	return err
}

func (p *process) deleteRecords(*task.Task) error {
	before := p.model.commitPart(35)
	p.model.deleteBefore(before)
	return p.log.DeleteRecords(before)
}

func (p *process) retain(*task.Task) error {
	before, highWatermark := p.log.LogStartOffset(), p.model.commitPart(100)
	_, err := p.log.RetentionStep(wall, highWatermark)
	start := p.log.LogStartOffset()
	if start == before {
		return err
	}
	if start > highWatermark {
		return fmt.Errorf("deleted up to %d, past the high watermark %d", start, highWatermark)
	}
	p.model.deleteBefore(start)
	return err
}

func truncateTo(percent kafka.Offset) func(*process, *task.Task) error {
	return func(p *process, t *task.Task) error {
		h := p.model.history
		target := max(h.committed, h.localStart+(h.end-h.localStart)*percent/100)
		i := slices.IndexFunc(h.records, func(r record) bool { return r.offset+1 >= target })
		if i < 0 {
			return nil
		}
		h.truncatingTo = h.records[i].offset + 1
		p.model.epoch++
		removes := h.truncatingTo < h.end
		err := p.log.Truncate(t, h.truncatingTo)
		if err == nil {
			h.truncate(h.truncatingTo)
		} else if p.log.Failed() == nil {
			h.truncatingTo = notTruncating
		}
		if err == nil && removes {
			return p.checkSnapshots()
		}
		return err
	}
}

func startAt(target func(*history) kafka.Offset) func(*process, *task.Task) error {
	return func(p *process, t *task.Task) error {
		offset := target(p.model.history)
		return p.reset(func() error { return p.log.StartAt(t, offset) }, emptyAt(offset))
	}
}

func (p *process) continueAt(t *task.Task) error {
	result := emptyAt(p.model.end + 10)
	result.start = 3
	result.flushedStart = 3
	prefix := log.RemotePrefix{Start: result.start, End: result.end, Epochs: []log.EpochStart{{}}}
	return p.reset(func() error { return p.log.ContinueAt(t, prefix) }, result, emptyAt(0))
}

// reset makes a call that truncates the whole log, and then replaces it.
func (p *process) reset(call func() error, result *history, intermediate ...*history) error {
	m := p.model
	m.truncatingTo = m.localStart
	m.pending = append(intermediate, result)
	err := call()
	if err == nil {
		m.become(result)
	} else if p.log.Failed() == nil {
		return cmp.Or(m.adopt(p.log), err)
	}
	return err
}

func (p *process) offload(t *task.Task) error {
	l, h := p.log, p.model.history
	end := h.stableEnd(h.commitPart(70))
	if !l.CanOffload(end) {
		return nil
	}
	base, err := l.PrepareOffload(t, end)
	if err != nil {
		return err
	}
	if h != p.model.history || h.truncatingTo < base || !l.Offload(base) {
		return log.ErrInterrupted
	}
	h.localStart = min(l.LocalStartOffset(), end)
	return nil
}

// repair corrupts a synced batch, finds it with a scrub, and overwrites it.
func (p *process) repair(t *task.Task) error {
	l, h := p.log, p.model.history
	if err := p.corrupt(t); err != nil {
		return err
	}
	rewrites, home := l.Rewrites(), p.model.home
	for scrub := l.NewScrub(0); !scrub.Done(); t.Sleep(time.Millisecond) {
		if _, err := scrub.Step(t, 1<<20); err != nil {
			return err
		}
	}
	if l.Failed() != nil || l.Rewrites() != rewrites || p.model.home != home {
		return log.ErrInterrupted
	}
	for _, c := range l.Corruptions() {
		if h.corrupt == nil {
			return c
		}
		if err := l.Repair(t, c, []batch.Batch{h.corrupt}); err != nil {
			return err
		}
	}
	// The batch may have been deleted instead, which a crash can undo until the next commit.
	if err := p.awaitJournal(t); err != nil {
		return err
	}
	h.corrupt = nil
	return nil
}

// corrupt flips a bit in the first batch, if that is in a closed and synced segment.
func (p *process) corrupt(t *task.Task) error {
	m := p.model
	if m.corrupt != nil {
		// A killed repair may have reached only the page cache. Write it back, as the kernel would.
		if file, err := p.disks[m.home].Open(m.corruptFile); err == nil {
			return file.Sync(t)
		}
		return nil
	}
	if p.running > 1 {
		return nil
	}
	r, err := p.log.Read(m.localStart, m.commitPart(20), 1, true)
	if err != nil || r.Length == 0 || r.SegmentEnd >= m.syncedEnd {
		return nil // the scrub runs anyway
	}
	m.corrupt = make([]byte, r.Length)
	if _, err := r.File.ReadNow(m.corrupt, r.Position); err != nil {
		return err
	}
	// Compaction renames open files, so the handle may have a temporary name.
	m.corruptFile = r.File.Name()[:len(logDir+"/00000000000000000000.log")]
	return p.disks[m.home].Corrupt(m.corruptFile, r.Position+kafka.Position(r.Length-2))
}

func (p *process) compact(t *task.Task) error {
	h := p.model.history
	end := h.stableEnd(h.commitPart(80))
	dirt := p.log.Dirt(wall, end)
	if !dirt.Due() {
		return nil
	}
	h.allowCompaction(end)
	config := log.CleanerConfig{KeyMapBytes: 4096, LoadFactor: 900_000}
	cleaner := log.NewCleaner(p.homes[p.model.home], new(random), config)
	_, err := cleaner.Clean(t, p.log, dirt, func() bool { return false })
	return err
}

func (p *process) move(t *task.Task) error {
	l, m := p.log, p.model
	target := 1 - m.home
	if p.homes[target] == nil {
		p.mounts[target].Spared = true
		if err := p.mount(t, target); err != nil {
			return err
		}
		p.mounts[target].Spared = false
	}
	move, err := l.NewMove(p.homes[target])
	if err != nil {
		return err
	}
	err = move.Copy(t, 1000, func(int64) error { return nil })
	if err == nil {
		m.moving = true
		err = move.Switch(t)
		m.moving = p.failure() != nil
	}
	if err == nil {
		m.home = target
	}
	move.End(t)
	return err
}

func (p *process) create(t *task.Task) error {
	create := log.Create
	if p.world.defers {
		create = log.CreateDeferred
	}
	m, home := p.model, p.homes[p.model.home]
	m.pending = []*history{emptyAt(0)}
	l, err := create(t, home, topic, partition(), p.config())
	if err != nil {
		return err
	}
	if err := p.awaitJournal(t); err != nil {
		return err
	}
	m.become(emptyAt(0))
	p.use(l)
	return nil
}

func (p *process) remove(call func() error) error {
	gone := &history{absent: true}
	p.model.pending = []*history{gone}
	if err := call(); err != nil {
		return err
	}
	p.model.become(gone)
	return nil
}

// recreate removes the log and creates it again, as a reassignment away and back does.
func (p *process) recreate(t *task.Task) error {
	if err := p.remove(func() error { return p.log.Remove(t) }); err != nil {
		return err
	}
	if err := p.create(t); err != nil || p.busy&appending != 0 {
		return err
	}
	p.busy |= appending
	defer func() { p.busy &^= appending }()
	if err := p.write(t, "it"); err != nil {
		return err
	}
	return p.checkpoint(t)
}

func (p *process) setAside(t *task.Task) error {
	return p.remove(func() error {
		_, err := p.log.SetAside(t)
		return err
	})
}

// shutDown ends the process. A power loss follows a clean shutdown, and must lose nothing.
func (p *process) shutDown(t *task.Task) error {
	err := p.putAway(t)
	if err == nil {
		p.model.syncedEnd = p.model.flushedEnd
		p.end(p.afterPowerLoss(loseUnsynced))
	} else if p.expects(err) {
		p.end(p.afterKill())
	}
	return err
}

func (p *process) putAway(t *task.Task) error {
	var left [2][]log.Left
	if !p.model.absent {
		if err := p.log.Close(t); err != nil {
			return err
		}
		one, ok := p.log.Left()
		if !ok && !p.world.faults {
			return errors.New("the shutdown is unclean without a fault")
		}
		if !ok {
			return p.log.Failed()
		}
		left[p.model.home] = []log.Left{one}
	}
	for p.running > 1 {
		t.Sleep(time.Millisecond)
	}
	for i, home := range p.homes {
		if home == nil {
			continue
		}
		if err := home.Journal.Close(t); err != nil {
			return err
		}
		if err := log.PutAway(t, home.Disk, home.Journal.Run(), 7, left[i]); err != nil {
			return err
		}
	}
	return nil
}

// kill also leaves what earlier crashes can: an unfinished creation, and an older one that an
// interrupted startup has renamed.
func (p *process) kill(*task.Task) error {
	p.end(p.afterKill())
	disk := p.disks[p.model.home]
	return errors.Join(disk.MakeDir("other-0"), disk.MakeDir("other-0.unfinished0-delete"))
}

func (p *process) losePower(*task.Task) error {
	p.end(p.afterPowerLoss(loseUnsynced))
	return nil
}
