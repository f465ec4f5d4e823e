package window

import (
	"errors"
	"fmt"

	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
)

const (
	// never exceeds every accepted time, and adding durations to it cannot overflow.
	never = 3 << 61
	// timeMax is the highest accepted time.
	timeMax = task.TimeMax
	// expiriesPerStepMax spreads the expiry of a large window over several steps, so
	// that commits can bound the write buffer.
	expiriesPerStepMax = 1024
)

// ErrLayout reports that a store was written with incompatible windows.
var ErrLayout = errors.New("the store was written with different windows; " +
	"restore the previous windows or rename the store")

// progress is the durable state of an operator, apart from the windows themselves.
type progress struct {
	kind     int64    // the Kind that wrote the store
	observed int64    // the highest time seen, or -1
	due      int64    // no entry with an earlier time awaits emission
	expired  [2]int64 // entries before this time have been deleted; joins index it by Side

	// These fields belong to joins. Aggregations keep their closing state in them; see closing.go.
	stored        [2]int64 // the highest record time of each Side
	trigger       int64    // see Join.emitUnmatched
	segmentMillis int64
}

func (p *progress) fields() [9]*int64 {
	return [...]*int64{
		&p.kind, &p.observed, &p.due, &p.expired[0], &p.expired[1],
		&p.stored[0], &p.stored[1], &p.trigger, &p.segmentMillis,
	}
}

func (p *progress) load(from reader, key *keyBuffer, kind Kind) error {
	data, _, found := from.Get(key.plain(spaceProgress))
	if !found {
		*p = progress{kind: int64(kind), observed: -1, due: never, trigger: never}
		return nil
	}
	fields := p.fields()
	if len(data) != len(fields)*timeBytes {
		return ErrLayout
	}
	for _, field := range fields {
		*field, data = cutTime(data)
	}
	if p.kind != int64(kind) {
		return ErrLayout
	}
	return nil
}

// operator is the state common to aggregations and joins. Between steps it holds only reusable
// buffers.
type operator struct {
	progress
	previous progress // at the start of the step
	store    *store.Store
	// limit, if set, is task.Operator.Observed.
	limit func(time, observed int64) int64

	key, bound keyBuffer
	value      []byte
}

// begin starts a step at time. It returns the time that the step observes, which is lower if time
// is too far ahead.
func (o *operator) begin(kind Kind, time int64) (int64, error) {
	if time < 0 || time > timeMax {
		return 0, fmt.Errorf("timestamp %d is out of range for windows; use Unix milliseconds", time)
	}
	err := o.load(o.store, &o.key, kind)
	o.previous = o.progress
	if o.limit != nil {
		time = o.limit(time, o.observed)
	}
	o.observed = max(o.observed, time)
	return time, err
}

// save ends a successful step.
func (o *operator) save() {
	if o.progress == o.previous {
		return
	}
	o.value = o.value[:0]
	for _, field := range o.fields() {
		o.value = appendTime(o.value, *field)
	}
	o.store.Put(o.key.plain(spaceProgress), o.value, o.observed)
}

// scanFrom visits the entries of a time-ordered space from time on.
func (o *operator) scanFrom(space byte, time int64, visit store.Visitor) {
	o.store.Range(o.key.byTime(space, time, nil), o.bound.plain(space+1), visit)
}

// expire calls remove for at most limit entries of a time-ordered space in [*watermark, horizon).
// If no entries remain, it advances the watermark. Otherwise it stores the key at which to resume.
func (o *operator) expire(
	space byte, watermark *int64, horizon int64, limit int, remove func(key, value []byte),
) {
	from, _, resumed := o.store.Get(o.key.plain(spaceCursor, space))
	if resumed {
		o.store.Delete(o.key, o.observed)
	} else {
		from = o.key.byTime(space, *watermark, nil)
	}
	o.store.Range(from, o.bound.byTime(space, horizon, nil), func(key, value []byte, _ int64) bool {
		if limit--; limit < 0 {
			o.store.Put(o.key.plain(spaceCursor, space), key, o.observed)
			return false
		}
		remove(key, value)
		return true
	})
	if limit >= 0 {
		*watermark = horizon
	}
}
