package recording

import (
	"io"
	"sync/atomic"
	"time"

	"odradek/core/kafka"
	"odradek/jepsen/history"
)

// Recorder numbers and times events. It is safe for concurrent use if its clock is.
type Recorder struct {
	*history.Writer
	now    func() time.Duration
	lastID atomic.Int64
}

// New starts a history. The caller must call Close.
func New(out io.Writer, source string, now func() time.Duration) *Recorder {
	return &Recorder{Writer: history.NewWriter(out, source), now: now}
}

// Write records an event at the current time.
func (r *Recorder) Write(event history.Event) {
	event.Time = r.now()
	r.Writer.Write(event)
}

// Incomplete records why the history cannot pass.
func (r *Recorder) Incomplete(reason string) {
	r.Write(history.Event{Type: history.Incomplete, Text: reason})
}

// Fault records a fault, which is an instant unless heal is called.
func (r *Recorder) Fault(target, text string) (heal func()) {
	id := r.lastID.Add(1)
	r.Write(history.Event{Type: history.Fault, ID: id, Process: target, Text: text})
	return func() { r.Write(history.Event{Type: history.Heal, ID: id, Process: target}) }
}

// Operation is an operation in flight. At most one of its methods may be called.
type Operation struct {
	recorder *Recorder
	process  string
	id       int64
	f        history.Func
}

// Invoke records an invocation. Call it before the request is sent.
func (r *Recorder) Invoke(f history.Func, call history.Event) Operation {
	call.Type = history.Invoke
	call.F = f
	call.ID = r.lastID.Add(1)
	r.Write(call)
	return Operation{r, call.Process, call.ID, f}
}

// OK records success.
func (o Operation) OK(result history.Event) { o.complete(history.OK, result) }

// Fail records that the operation had no effect.
func (o Operation) Fail(cause string) { o.complete(history.Fail, history.Event{Error: cause}) }

// Unknown records that the operation may take effect.
func (o Operation) Unknown(cause string) { o.complete(history.Info, history.Event{Error: cause}) }

// Produced records the response to a single attempt of a send, and returns the outcome.
func (o Operation) Produced(code kafka.ErrorCode, baseOffset int64) history.Type {
	switch {
	case code == kafka.None:
		o.OK(history.Event{Offset: Known(baseOffset)})
		return history.OK
	case precedesAppend(code):
		o.Fail(code.String())
		return history.Fail
	}
	o.Unknown(code.String())
	return history.Info
}

func (o Operation) complete(outcome history.Type, result history.Event) {
	result.Type = outcome
	result.Process = o.process
	result.ID = o.id
	result.F = o.f
	o.recorder.Write(result)
}

// precedesAppend reports whether a leader returns a Produce error only before it appends. That is
// not so for NOT_LEADER_OR_FOLLOWER and UNKNOWN_TOPIC_OR_PARTITION, which can also end the wait for
// the followers.
func precedesAppend(code kafka.ErrorCode) bool {
	switch code {
	case kafka.ErrNotEnoughReplicas, kafka.ErrCorruptMessage, kafka.ErrInvalidRecord,
		kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge, kafka.ErrInvalidTimestamp,
		kafka.ErrInvalidRequiredAcks, kafka.ErrTopicAuthorizationFailed,
		kafka.ErrOutOfOrderSequenceNumber, kafka.ErrInvalidProducerEpoch:
		return true
	}
	return false
}

// Known returns an offset of a response for an event, or nil if it is negative.
func Known(offset int64) *int64 {
	if offset < 0 {
		return nil
	}
	return &offset
}
