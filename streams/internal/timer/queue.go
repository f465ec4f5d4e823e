package timer

import (
	"bytes"
	"encoding/binary"
	"math"

	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

const (
	// timersPerTickMax lets the caller commit and poll while a backlog of wall-clock timers fires.
	timersPerTickMax = 1024
	// slotBytes is the encoded size of a slot: a clock followed by a due time.
	slotBytes = 9
)

// Clock selects the time that fires a timer.
type Clock byte

// The clocks.
const (
	Stream Clock = 1 + iota
	Wall
)

// Timer is identified by its key and name.
type Timer struct {
	Key   []byte
	Name  string
	Clock Clock
	Time  int64
}

// Queue holds the timers of one processor in one task.
type Queue struct {
	op       *task.Operator
	store    *store.Store
	callback func(Timer)
	earliest [Wall + 1]*int64 // by clock: no timer is due earlier, so most scans are skipped
	firing   bool

	idKey, queueKey []byte
}

// NewQueue opens the timers stored in s. The task calls callback for each timer when it is due.
func NewQueue(op *task.Operator, s *store.Store, callback func(Timer)) *Queue {
	q := &Queue{op: op, store: s, callback: callback}
	for clock := Stream; clock <= Wall; clock++ {
		q.earliest[clock] = op.Volatile(0)
		q.fire(clock, 0, 0) // fires nothing; only initializes q.earliest
	}
	op.OnStreamTime(q.FireUntil)
	op.OnTick(func() int64 { return *q.earliest[Wall] }, q.tick)
	return q
}

func (q *Queue) tick() {
	step, limit := q.op.Step(), timersPerTickMax
	if step.Eager {
		limit = 1
	}
	q.fire(Wall, step.Now-step.Lag, limit)
}

// Set adds or replaces a timer. A timer set from within a timer callback is not due until its clock
// advances, so that callbacks cannot keep firing each other forever.
func (q *Queue) Set(t Timer) {
	q.op.CheckTime(t.Time)
	due := t.Time
	if q.firing {
		due = max(due, q.now(t.Clock)+1)
	}
	q.Cancel(t.Key, t.Name)
	q.queueKey = append(appendSlot(q.queueKey[:0], t.Clock, due), q.idKey[1:]...)
	var requested [8]byte
	binary.BigEndian.PutUint64(requested[:], uint64(t.Time))
	q.store.Put(q.queueKey, requested[:], q.now(Stream))
	q.store.Put(q.idKey, q.queueKey[:slotBytes], q.now(Stream))
	*q.earliest[t.Clock] = min(*q.earliest[t.Clock], due)
}

// Cancel deletes a timer, if it exists. It leaves the store key of the timer's id entry in q.idKey,
// which Set relies on.
func (q *Queue) Cancel(key []byte, name string) {
	q.idKey = binary.AppendUvarint(append(q.idKey[:0], 0), uint64(len(name)))
	q.idKey = append(append(q.idKey, name...), key...)
	if slot, _, found := q.store.Get(q.idKey); found {
		q.queueKey = append(append(q.queueKey[:0], slot...), q.idKey[1:]...)
		q.store.Delete(q.queueKey, q.now(Stream))
		q.store.Delete(q.idKey, q.now(Stream))
	}
}

// FireUntil fires the event-time timers that are due at both eventTime and stream time.
func (q *Queue) FireUntil(eventTime int64) {
	q.fire(Stream, min(eventTime, q.op.StreamTime()), math.MaxInt)
}

func (q *Queue) fire(clock Clock, now int64, limit int) {
	earliest := q.earliest[clock]
	if now < *earliest {
		return
	}
	from := appendSlot(make([]byte, 0, slotBytes), clock, *earliest)
	*earliest, q.firing = task.Never, true
	defer func() { q.firing = false }()
	q.store.Range(from, []byte{byte(clock) + 1}, func(key, value []byte, _ int64) bool {
		if due := int64(binary.BigEndian.Uint64(key[1:])); due > now || limit == 0 {
			*earliest = min(*earliest, due)
			return false
		}
		limit--
		t := decode(key, value)
		q.Cancel(t.Key, t.Name)
		q.op.Isolate("timer", t.Key, []byte(t.Name), t.Time, func() { q.callback(t) })
		return true
	})
}

func (q *Queue) now(clock Clock) int64 {
	if clock == Wall {
		return q.op.Step().Now
	}
	return max(q.op.StreamTime(), 0)
}

func appendSlot(dst []byte, clock Clock, due int64) []byte {
	return binary.BigEndian.AppendUint64(append(dst, byte(clock)), uint64(due))
}

func decode(queueKey, value []byte) Timer {
	nameBytes, n := binary.Uvarint(queueKey[slotBytes:])
	rest := queueKey[slotBytes+n:]
	return Timer{
		Key: bytes.Clone(rest[nameBytes:]), Name: string(rest[:nameBytes]),
		Clock: Clock(queueKey[0]), Time: int64(binary.BigEndian.Uint64(value)),
	}
}
