package journal

import (
	"fmt"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
)

// commitLoop is the committer task. Whenever the disk is idle, it makes the next staged frame
// durable with one write, and syncs the segments of its bypassed batches. There is no batching
// delay: a commit holds one entry at low load and hundreds at high load.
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

// sealAfter is the idle time after which the last commit is sealed: followed by an extra frame,
// which proves to replay that the commit completed. If commits are more frequent than this, each
// one seals its predecessor at no cost.
const sealAfter = time.Second

// sealOverlappedAfter replaces sealAfter for a frame that was written while its segments were being
// synced. Only a following frame proves to replay that the syncs finished. The extra write is cheap
// compared with the large batches of such a commit.
const sealOverlappedAfter = 10 * time.Millisecond

// awaitWork waits until there are entries to commit. If the last commit is unsealed and j.sealDelay
// expires first, it stages a Nothing entry. The frame with this entry proves that the previous
// frame was durable, so replay cannot mistake later corruption of the previous frame for a torn
// write.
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

// nextFrame removes and returns the oldest full frame, or else the one being filled.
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

// write appends a frame to the current file, first rolling to the next file if necessary.
func (j *Journal) write(t *task.Task, f *frame) error {
	size := int64(padded(f.used))
	early := j.rollNext && len(j.used) == 0 && len(j.ready) > 0
	j.rollNext = false
	for ; early || j.current.left() < size; early = false {
		if err := j.advance(t, size, f.first); err != nil {
			return err
		}
	}
	return j.put(t, f, 0)
}

// writeEndFrame ends the current file with a frame that names the next one, so that replay need not
// search the other files. first is the first sequence of the next file.
func (j *Journal) writeEndFrame(t *task.Task, next *journalFile, first Sequence) error {
	j.endFrame.begin(0, first, len(j.endFrame.bytes))
	return j.put(t, j.endFrame, next.number)
}

// put appends a frame to the current file. next is the number of the following file in an end
// frame, and otherwise 0.
func (j *Journal) put(t *task.Task, f *frame, next uint32) (err error) {
	at, began := j.current, t.Now()
	header := frameHeader{
		run: j.options.Run.Number, generation: at.generation, oldest: j.oldest(), shard: j.shard,
		next: next,
	}
	if f.streamed != nil {
		err = j.writeStreamed(t, f, header, at)
	} else {
		err = j.writeBlocks(t, at, f.seal(header, j.options.Run.Salt), at.position)
	}
	if err != nil {
		return err
	}
	at.position += int64(padded(f.used))
	j.stats.count(padded(f.used), t.Now().Since(began))
	return nil
}

// writeBlocks makes blocks durable. A full disk can fail a write even to preallocated blocks;
// writeBlocks then retries until it succeeds.
func (j *Journal) writeBlocks(t *task.Task, at *journalFile, blocks []byte, position int64) error {
	err := at.file.WriteThrough(t, blocks, kafka.Position(position))
	for isFull(err) {
		// A timeout just triggers the retry.
		_ = j.files.Wait(t, t.Now().Plus(fileRetryInterval), "journal space for a commit")
		if j.failed != nil {
			return j.failed
		}
		err = at.file.WriteThrough(t, blocks, kafka.Position(position))
	}
	if err != nil {
		return fmt.Errorf("commit to %s at %d: %w", at.name, position, err)
	}
	return nil
}

// publish marks a frame as committed, and notifies its logs and all waiters.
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
	j.accrueCheckpoints(f)
	j.idle = append(j.idle, f)
	j.changed.Broadcast()
	if j.files.Waiting() {
		j.files.Broadcast()
	}
	if len(j.ready) == 0 && j.current.left() < j.current.size/2 {
		j.janitor.Broadcast() // prepare the next file early
	}
}
