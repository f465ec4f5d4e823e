package diskio

import "sync"

const (
	// workersCount bounds the concurrent blocking operations. Concurrent syncs share the file system's
	// journal commits. On a busy machine, syncing 1,000 partitions after a crash took 0.6 s, compared
	// with 2.3 s on 16 workers.
	workersCount = 64
	// workerScratchBytes is the size of a worker's prefetch buffer.
	workerScratchBytes = 256 << 10
	// droppableMax is the queue length at which writeback hints are dropped.
	droppableMax = 64
)

// workers is a Directory's pool of goroutines for blocking I/O. They start on demand and exit on
// close.
type workers struct {
	mutex     sync.Mutex
	jobQueued sync.Cond
	jobs      []func(w *worker)
	idle      int
	started   int
	closed    bool
	running   sync.WaitGroup
}

// worker is the state of one pool goroutine. scratch is allocated on first use, because most
// workers only sync.
type worker struct {
	scratch []byte
}

// buffer returns the worker's scratch buffer.
func (w *worker) buffer() []byte {
	if w.scratch == nil {
		w.scratch = make([]byte, workerScratchBytes)
	}
	return w.scratch
}

func newWorkers() *workers {
	w := new(workers)
	w.jobQueued.L = &w.mutex
	return w
}

// submit queues a job. After close, it drops the job and returns false.
func (w *workers) submit(job func(w *worker)) bool { return w.add(job, false) }

// submitUrgent is like submit for a job that journal commits wait for. If the pool is exhausted,
// the job gets its own goroutine. A journal has at most two such jobs at once.
func (w *workers) submitUrgent(job func(w *worker)) bool {
	w.mutex.Lock()
	exhausted := !w.closed && w.started == workersCount && w.idle <= len(w.jobs)
	if exhausted {
		w.running.Go(func() { job(new(worker)) })
	}
	w.mutex.Unlock()
	return exhausted || w.submit(job)
}

func (w *workers) add(job func(w *worker), droppable bool) bool {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.closed || droppable && len(w.jobs) >= droppableMax {
		return false
	}
	w.jobs = append(w.jobs, job)
	// A worker that has been signalled but has not taken its job yet still counts as idle.
	if w.idle < len(w.jobs) && w.started < workersCount {
		w.started++
		w.running.Add(1)
		go w.serve() // exits on close
		return true
	}
	w.jobQueued.Signal()
	return true
}

func (w *workers) serve() {
	defer w.running.Done()
	self := new(worker)
	for {
		job := w.next()
		if job == nil {
			return
		}
		job(self)
	}
}

// next waits for a job. It returns nil once the pool is closed and the queue is empty.
func (w *workers) next() func(w *worker) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	for len(w.jobs) == 0 {
		if w.closed {
			return nil
		}
		w.idle++
		w.jobQueued.Wait()
		w.idle--
	}
	job := w.jobs[0]
	w.jobs[0] = nil
	w.jobs = w.jobs[1:]
	return job
}

// close stops the pool and waits for the submitted jobs.
func (w *workers) close() {
	w.mutex.Lock()
	w.closed = true
	w.mutex.Unlock()
	w.jobQueued.Broadcast()
	w.running.Wait()
}
