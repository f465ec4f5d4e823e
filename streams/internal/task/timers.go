package task

import (
	"bytes"
	"encoding/binary"
	"math"

	"odradek/streams/internal/store"
)

const (
	// timersPerTickMax lets the caller commit and poll while a backlog of wall-clock timers fires.
	timersPerTickMax = 1024
	// timerSlotBytes is the encoded size of a slot: a clock followed by a due time.
	timerSlotBytes = 9
)

// TimerClock selects the time that fires a timer. Its values are persisted.
type TimerClock byte

// The clocks.
const (
	StreamClock TimerClock = 1 + iota
	// WallClock is the wall-clock time up to which the task has read its input; see backlog.
	WallClock
	// PromptClock is the wall-clock time, regardless of unread input.
	PromptClock
)

// Timer is identified by its key and name.
type Timer struct {
	Key   []byte
	Name  string
	Clock TimerClock
	Time  int64
}

// TimerQueue holds the timers of one processor in one task. It keeps them in a store, so that they
// are committed, restored and rolled back like other state. Each timer has two entries:
//
//	| 0: 8 | id |                   ->  | clock: 8 | due: 64 |     to replace or cancel it
//	| clock: 8 | due: 64 | id |     ->  | requested time: 64 |     to fire it in order
//
// The id is the name's length as a varint, the name and the key.
type TimerQueue struct {
	op       *Operator
	store    *store.Store
	callback func(Timer)
	earliest [PromptClock + 1]*int64 // by clock: no timer is due earlier, so most scans are skipped
	firing   bool

	idKey, queueKey []byte
}

// NewTimerQueue opens the timers stored in s. The task calls callback for each timer that is due.
func NewTimerQueue(op *Operator, s *store.Store, callback func(Timer)) *TimerQueue {
	q := &TimerQueue{op: op, store: s, callback: callback}
	for clock := StreamClock; clock <= PromptClock; clock++ {
		q.earliest[clock] = op.Volatile(0)
		q.fire(clock, 0, 0) // fires nothing; only initializes q.earliest
	}
	op.OnStreamTime(q.FireUntil)
	for clock := WallClock; clock <= PromptClock; clock++ {
		deadline := func() int64 { return *q.earliest[clock] }
		op.OnTick(clock, deadline, func(now int64) { q.tick(clock, now) })
	}
	op.awaitStreamTime(q.earliest[StreamClock])
	op.Holds(q.held)
	return q
}

// held returns the lowest time of a timer's output. That of a wall-clock timer has stream time.
func (q *TimerQueue) held() int64 {
	if min(*q.earliest[WallClock], *q.earliest[PromptClock]) != Never {
		return min(*q.earliest[StreamClock], q.op.outputTime())
	}
	return *q.earliest[StreamClock]
}

func (q *TimerQueue) tick(clock TimerClock, now int64) {
	limit := timersPerTickMax
	if q.op.Step().Eager {
		limit = 1
	}
	q.fire(clock, now, limit)
}

// Set adds or replaces a timer. A timer set from within a timer callback is not due until its clock
// advances, so that callbacks cannot keep firing each other forever.
func (q *TimerQueue) Set(t Timer) {
	q.op.CheckTime(t.Time)
	due := t.Time
	if q.firing {
		due = max(due, q.now(t.Clock)+1)
	}
	q.Cancel(t.Key, t.Name)
	q.queueKey = append(appendTimerSlot(q.queueKey[:0], t.Clock, due), q.idKey[1:]...)
	var requested [8]byte
	binary.BigEndian.PutUint64(requested[:], uint64(t.Time))
	q.store.Put(q.queueKey, requested[:], q.now(StreamClock))
	q.store.Put(q.idKey, q.queueKey[:timerSlotBytes], q.now(StreamClock))
	*q.earliest[t.Clock] = min(*q.earliest[t.Clock], due)
}

// Cancel deletes a timer, if it exists. It leaves the store key of the timer's id entry in q.idKey,
// which Set relies on.
func (q *TimerQueue) Cancel(key []byte, name string) {
	q.idKey = binary.AppendUvarint(append(q.idKey[:0], 0), uint64(len(name)))
	q.idKey = append(append(q.idKey, name...), key...)
	if slot, _, found := q.store.Get(q.idKey); found {
		q.queueKey = append(append(q.queueKey[:0], slot...), q.idKey[1:]...)
		q.store.Delete(q.queueKey, q.now(StreamClock))
		q.store.Delete(q.idKey, q.now(StreamClock))
	}
}

// FireUntil fires the event-time timers that are due at both eventTime and stream time.
func (q *TimerQueue) FireUntil(eventTime int64) {
	q.fire(StreamClock, min(eventTime, q.op.StreamTime()), math.MaxInt)
}

func (q *TimerQueue) fire(clock TimerClock, now int64, limit int) {
	earliest := q.earliest[clock]
	if now < *earliest {
		return
	}
	from := appendTimerSlot(make([]byte, 0, timerSlotBytes), clock, *earliest)
	*earliest, q.firing = Never, true
	defer func() { q.firing = false }()
	q.store.Range(from, []byte{byte(clock) + 1}, func(key, value []byte, _ int64) bool {
		if due := int64(binary.BigEndian.Uint64(key[1:])); due > now || limit == 0 {
			*earliest = min(*earliest, due)
			return false
		}
		limit--
		t := decodeTimer(key, value)
		q.Cancel(t.Key, t.Name)
		q.op.Isolate("timer", t.Key, []byte(t.Name), t.Time, func() { q.callback(t) })
		return true
	})
}

func (q *TimerQueue) now(clock TimerClock) int64 {
	if clock != StreamClock {
		return q.op.Step().Now
	}
	return max(q.op.StreamTime(), 0)
}

func appendTimerSlot(dst []byte, clock TimerClock, due int64) []byte {
	return binary.BigEndian.AppendUint64(append(dst, byte(clock)), uint64(due))
}

func decodeTimer(queueKey, value []byte) Timer {
	nameBytes, n := binary.Uvarint(queueKey[timerSlotBytes:])
	rest := queueKey[timerSlotBytes+n:]
	return Timer{
		Key: bytes.Clone(rest[nameBytes:]), Name: string(rest[:nameBytes]),
		Clock: TimerClock(queueKey[0]), Time: int64(binary.BigEndian.Uint64(value)),
	}
}
