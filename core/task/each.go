package task

import "odradek/core/kafka"

// Each calls work for every i in [0, count) and returns when all calls have finished. Calls start
// in order, and up to width run concurrently. It suits I/O-bound work, such as syncs that the
// device can overlap. Cancelling the caller cancels the work.
func Each(t *Task, name string, count, width int, work func(t *Task, i int)) {
	next, running := 0, 0
	var ended Signal
	handles := make([]Handle, 0, min(count, width))
	defer func() {
		for _, h := range handles {
			h.Cancel()
		}
	}()
	for range min(count, width) {
		running++
		handles = append(handles, t.loop.SpawnIn(t.class, name, func(t *Task) {
			defer func() {
				running--
				ended.Notify()
			}()
			for next < count {
				i := next
				next++
				work(t, i)
			}
		}))
	}
	for running > 0 {
		_ = ended.Wait(t, kafka.Never, name) // cannot fail without a deadline
	}
}
