package clients

import (
	"fmt"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/history"
	"odradek/lab/player/clients/ledger"
	"odradek/sim/client"
)

// blockMax bounds a blocking call with its retries. Source: the Java client's max.block.ms and
// default.api.timeout.ms.
const blockMax = time.Minute

// backoffMax bounds the growth of the backoff. Source: retry.backoff.max.ms (KIP-580).
const backoffMax = time.Second

// sharedState is what all processes of a run have in common.
type sharedState struct {
	Ledger *ledger.Ledger
	// Brokers has the address of broker ID at index ID-1.
	Brokers []env.Address
	// Topics has the partition count of each declared topic.
	Topics map[string]int32
	// Story adds a line to the story, and History an event to the history.
	Story   func(who, text string)
	History func(history.Event)

	operations int64
}

// processOptions are the settings that every kind of client has.
type processOptions struct {
	Name                                 string
	RequestTimeout, Backoff, MetadataAge time.Duration
	// Bootstrap is the broker to ask first.
	Bootstrap int32
}

// process is one incarnation of a client on a simulated machine, with its connections, its cached
// metadata and its retries. Its tasks may use it concurrently.
//
// It learns about the cluster only from responses, so it keeps using a deposed leader until a
// request fails. The errors of its requests are kafka.ErrorCode values.
type process struct {
	*sharedState
	processOptions
	World *env.World
	// Changed is broadcast whenever something has happened that a task may be waiting for.
	Changed task.Signal

	// idle has the open connections that no request is using.
	idle map[int32][]*client.Conn
	// suspects has the time at which a request to each broker last failed, until one succeeds.
	suspects     map[int32]kafka.Instant
	lastChosen   int32
	coordinators map[coordinator]int32
	metadata     metadata
}

// newProcess creates the process that runs in w.
func newProcess(shared *sharedState, options processOptions, w *env.World) *process {
	return &process{
		sharedState:    shared,
		processOptions: options,
		World:          w,
		idle:           map[int32][]*client.Conn{},
		suspects:       map[int32]kafka.Instant{},
		lastChosen:     options.Bootstrap - 1,
		coordinators:   map[coordinator]int32{},
		metadata: metadata{
			leaders: map[ledger.Partition]knownLeader{},
			ids:     map[string][16]byte{},
		},
	}
}

// Now returns the process's monotonic time.
func (p *process) Now() kafka.Instant { return p.World.Loop.Now() }

// Spawn starts a task, and broadcasts Changed when it returns. Only the process may call it.
func (p *process) Spawn(name string, work func(*task.Task)) {
	p.World.Loop.Spawn(name, func(t *task.Task) {
		work(t)
		p.Changed.Broadcast()
	})
}

// Await waits until done, which it calls after each change. It returns false at the deadline.
func (p *process) Await(t *task.Task, deadline kafka.Instant, done func() bool) bool {
	for !done() {
		if p.Changed.Wait(t, deadline, "a change in the client") != nil {
			return done()
		}
	}
	return true
}

// Retry repeats an attempt while its error is retriable and the deadline allows.
func (p *process) Retry(t *task.Task, deadline kafka.Instant, attempt func() error) error {
	for failures := 1; ; failures++ {
		err := attempt()
		if !retriable(err) {
			return err
		}
		next := t.Now().Plus(p.BackoffAfter(failures))
		if next >= deadline {
			return err
		}
		t.SleepUntil(next)
	}
}

// BackoffAfter returns the pause after consecutive failures. It doubles, and varies by 20%.
func (p *process) BackoffAfter(failures int) time.Duration {
	if p.Backoff >= backoffMax {
		return p.Backoff
	}
	percent := time.Duration(80 + p.World.Random.Uint64()%41)
	pause := min(p.Backoff<<min(failures-1, 16), backoffMax)
	return min(pause*percent/100, backoffMax)
}

// Narrate adds a line about the client to the story.
func (p *process) Narrate(format string, args ...any) {
	p.Story(p.Name, fmt.Sprintf(format, args...))
}

// operation is an operation of the history that has been invoked.
type operation struct {
	process *process
	id      int64
	f       history.Func
}

// Invoke records the start of an operation.
func (p *process) Invoke(e history.Event) *operation {
	p.operations++
	e.Type = history.Invoke
	e.Process = p.Name
	e.ID = p.operations
	p.History(e)
	return &operation{process: p, id: e.ID, f: e.F}
}

// Complete records the end of an operation. Without an error it succeeded. Otherwise uncertain says
// whether it may have had an effect.
func (o *operation) Complete(result history.Event, err error, uncertain bool) {
	result.Type = history.OK
	if err != nil {
		result.Type = history.Fail
		result.Error = err.Error()
		if uncertain {
			result.Type = history.Info
		}
	}
	o.process.History(o.Completion(result))
}

// Completion returns result with the fields that pair it with the invocation.
func (o *operation) Completion(result history.Event) history.Event {
	result.Process = o.process.Name
	result.ID = o.id
	result.F = o.f
	return result
}
