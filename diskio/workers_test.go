package diskio

import "testing"

// A worker that has been signalled for one job must not count as available for the next.
func TestEachJobGetsAWorker(t *testing.T) {
	w := newWorkers()
	defer w.close()
	w.idle, w.started = 1, 1 // an idle worker that never wakes
	job := func(*worker) {}
	if w.submit(job); w.started != 1 {
		t.Error("a job is not left to the worker that is idle")
	}
	if w.submit(job); w.started != 2 {
		t.Error("a job waits for a worker that has another to do")
	}
}

func TestUrgentJobPassesBusyWorkers(t *testing.T) {
	w := newWorkers()
	defer w.close() // hangs if the urgent job is queued
	committed := make(chan struct{})
	for range 2 * workersCount {
		w.submit(func(*worker) { <-committed })
	}
	if !w.submitUrgent(func(*worker) { close(committed) }) {
		t.Fatal("the job was dropped")
	}
}
