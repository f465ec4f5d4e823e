package journal

import (
	"fmt"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
)

// commitLoop is the committer: whenever the disk is free it takes everything
// that has come meanwhile and makes it durable with one write, and a sync of
// the segments whose batches have bypassed the journal. There is no
// time window: at low load a commit holds one entry, at high load hundreds.
func (j *Journal) commitLoop(t *task.Task) {
	for {
		if j.awaitWork(t); j.failed != nil {
			return
		}
		f := j.nextFrame()
		j.commit(t, f)
		if j.failed != nil {
			return // the commit or a checkpoint failed: acknowledge nothing more
		}
		j.publish(f)
	}
}

// commit makes a frame and its bypassed batches durable, or fails the journal.
func (j *Journal) commit(t *task.Task, f *frame) {
	if !f.kinds.overlapsSyncs() {
		j.syncSegments(t, f)
		j.writeOrFail(t, f)
		return
	}
	steps := []func(*task.Task, *frame){j.writeOrFail, j.syncSegments}
	task.Each(t, "commit", len(steps), len(steps), func(t *task.Task, i int) { steps[i](t, f) })
}

// writeOrFail writes a frame unless the journal has failed. An error fails the journal.
func (j *Journal) writeOrFail(t *task.Task, f *frame) {
	if j.failed != nil {
		return
	}
	if err := j.write(t, f); err != nil {
		j.Fail(err)
	}
}

// sealAfter is how long nothing must come before the last commit is sealed: a
// load that comes more often has no write more, one that comes less often has
// one small write more each time.
const sealAfter = time.Second

// sealOverlappedAfter replaces sealAfter for a frame that was written during its segment syncs.
// Only the seal proves that they finished, and it is cheap next to a large batch.
const sealOverlappedAfter = 10 * time.Millisecond

// awaitWork waits for something to commit, or until the last commit is to be
// sealed: by a frame with Nothing in it. A frame behind another says that the
// other was durable, so what damages the other later is not taken for a crash.
func (j *Journal) awaitWork(t *task.Task) {
	for len(j.full) == 0 && j.filling.entries == 0 && j.failed == nil {
		deadline := kafka.Never
		if j.unsealed {
			deadline = t.Now().Plus(j.sealDelay)
		}
		err := j.work.Wait(t, deadline, "entries to commit")
		if err != nil && j.failed == nil {
			j.stage(&Entry{Kind: Nothing})
		}
	}
}

// nextFrame takes the oldest frame that waits, or the one being filled.
func (j *Journal) nextFrame() *frame {
	if len(j.full) > 0 {
		f := j.full[0]
		copy(j.full, j.full[1:])
		j.full[len(j.full)-1] = nil
		j.full = j.full[:len(j.full)-1]
		return f
	}
	f := j.filling
	j.filling = j.takeFrame(0)
	return f
}

// write puts a frame at the end of the current file, or begins the next one.
func (j *Journal) write(t *task.Task, f *frame) error {
	size := int64(padded(f.used))
	early := j.beginsNext && len(j.used) == 0 && len(j.ready) > 0
	j.beginsNext = false
	for ; early || j.current.left() < size; early = false {
		if err := j.advance(t, size, f.first); err != nil {
			return err
		}
	}
	return j.put(t, f, 0)
}

// end marks the end of the current file, and says which file goes on: replay need not
// look for newer frames in any other. first is the sequence that the next file begins with.
func (j *Journal) end(t *task.Task, next *journalFile, first Sequence) error {
	j.mark.begin(0, first, len(j.mark.bytes))
	return j.put(t, j.mark, next.number)
}

// put writes a frame behind the last one of the current file. next is 0, or the
// number of the file that goes on. Where a full disk has no room even for blocks that were
// given theirs, it waits: the frame is in memory, and is written again as a whole.
func (j *Journal) put(t *task.Task, f *frame, next uint32) error {
	at, began := j.current, t.Now()
	blocks := f.seal(frameHeader{
		run: j.options.Run.Number, generation: at.generation, oldest: j.oldest(), shard: j.shard,
		next: next,
	}, j.options.Run.Salt)
	err := at.file.WriteThrough(t, blocks, kafka.Position(at.position))
	for isFull(err) {
		// A deadline that passes is the moment to try again.
		_ = j.files.Wait(t, t.Now().Plus(fileRetryInterval), "journal space for a commit")
		if j.failed != nil {
			return j.failed
		}
		err = at.file.WriteThrough(t, blocks, kafka.Position(at.position))
	}
	if err != nil {
		return fmt.Errorf("commit to %s at %d: %w", at.name, at.position, err)
	}
	at.position += int64(len(blocks))
	j.stats.count(len(blocks), t.Now().Since(began))
	return nil
}

// publish tells everybody that a frame is durable.
func (j *Journal) publish(f *frame) {
	assert.That(f.first == j.committed+1, "commits are contiguous and in order")
	j.committed = f.last()
	assert.That(j.committed <= j.appended, "committed <= appended")
	j.stagedBytes -= int64(padded(f.used))
	j.bypassedBytes -= f.bypassedBytes
	j.unsealed, j.sealDelay = f.events > 0, sealAfter
	if f.kinds.overlapsSyncs() {
		j.sealDelay = sealOverlappedAfter
	}
	for _, touched := range f.touched {
		if touched.writer.owner != nil {
			touched.writer.owner.Flushed(touched.end)
		}
	}
	j.idle = append(j.idle, f)
	j.changed.Broadcast()
	if j.files.Waiting() {
		j.files.Broadcast()
	}
	if len(j.ready) == 0 && j.current.left() < j.current.size/2 {
		j.janitor.Broadcast() // get the next file ready in good time
	}
}
