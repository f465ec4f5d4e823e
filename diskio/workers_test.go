package diskio

import "testing"

// A worker that was woken for one job, and has not come to it yet, does not keep the
// next one waiting.
func TestEachOfSeveralJobsGetsAWorker(t *testing.T) {
	w := newWorkers()
	defer w.close()
	w.idle, w.started = 1, 1 // one that sleeps soundly
	job := func(*worker) {}
	if w.submit(job); w.started != 1 {
		t.Error("a job is not left to the worker that is idle")
	}
	if w.submit(job); w.started != 2 {
		t.Error("a job waits for a worker that has another to do")
	}
}
