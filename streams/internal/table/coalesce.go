package table

import (
	"bytes"
	"slices"
	"strings"

	"odradek/client/gateway"
	"odradek/streams/internal/flow"
	"odradek/streams/internal/task"
)

// coalescedKeysMax bounds the number of changes that one operator holds back. Their size needs no
// limit here: they also fill the write buffers of the stores that they came from, and full buffers
// force a commit.
const coalescedKeysMax = 100_000

// compactKeysMin is the minimum number of new keys between two removals of no-op changes.
const compactKeysMin = 1024

// Coalesce merges the changes of each key until the next commit. Lookups return the last emitted
// rows, not the pending ones, because a join that saw a deletion early would never emit its
// tombstone. A stream-table join needs each row at its time, so nothing is held back from one.
func Coalesce[K, V any](in Table[K, V]) Table[K, V] {
	out := in
	bufferOf := func(op *task.Operator) *coalescer[K, V] {
		node := out.Port.Node
		return task.Shared(op, node, func() *coalescer[K, V] {
			return newCoalescer(op.For(node), in.Codecs)
		})
	}
	open := func(op *task.Operator, emit func(Change[K, V])) func(Change[K, V]) {
		if op.IsLookedUp() {
			return emit
		}
		c := bufferOf(op)
		c.emit = emit
		return c.add
	}
	out.Port = flow.Then(in.Port, "Coalesce", open)
	in.Need(OldRows)
	out.OpenLookup = func(op *task.Operator) Lookup[K, V] {
		if !op.Runs(out.Port.Node) {
			return in.OpenLookup(op) // op reads a copy of the store
		}
		c, lookup := bufferOf(op), in.OpenLookup(op)
		return func(key K) Row[V] {
			if i, held := c.index[string(c.keys.Encode(key))]; held && i >= c.flushed {
				return c.held[i].Old
			}
			return lookup(key)
		}
	}
	return out
}

// coalescer holds changes back until the next commit. It is empty at every commit, so it needs no
// store.
type coalescer[K, V any] struct {
	op     *task.Operator
	emit   func(Change[K, V])
	keys   *flow.Coder[K]
	values flow.Codec[V] // for dead letters; may be nil

	held      []heldChange[K, V] // in the order of each key's first change
	index     map[string]int     // encoded key to position in held
	undo      []overwritten[V]   // rows that the current step overwrote
	flushed   int                // the number of held changes that the current flush has reached
	compactAt int                // twice the length of held after the last removal of no-op changes

	// heldLength and undoLength track len(held) and len(undo). When a step fails, the task resets them
	// to their values at the savepoint, and rollback then truncates the slices to match.
	heldLength, undoLength *int64
}

type heldChange[K, V any] struct {
	Change[K, V]
	encodedKey string
}

// isNoOp reports whether a change can be dropped, because the row is absent both before and after
// it.
func (h *heldChange[K, V]) isNoOp() bool { return !h.New.Present && !h.Old.Present }

// overwritten is the previous state of held[index].
type overwritten[V any] struct {
	index   int
	row     Row[V]
	headers []gateway.Header
}

func newCoalescer[K, V any](op *task.Operator, codecs flow.Codecs[K, V]) *coalescer[K, V] {
	c := &coalescer[K, V]{
		op: op, keys: flow.NewCoder(op, "key", codecs.Key),
		values: flow.ForInternalData(codecs.Value, op.Application()),
		index:  map[string]int{}, heldLength: op.Volatile(0), undoLength: op.Volatile(0),
	}
	op.BeforeStep(c.beginStep)
	op.OnRollback(c.rollback)
	op.OnFlush(c.flush)
	op.Holds(c.earliest)
	return c
}

// earliest is the function of Operator.Holds. The wait ends with the next commit.
func (c *coalescer[K, V]) earliest() int64 {
	if len(c.held) > 0 {
		return task.NoTime
	}
	return task.Never
}

// beginStep clears the undo log and periodically removes no-op changes. A growing session window
// leaves one such change per record.
func (c *coalescer[K, V]) beginStep() {
	c.undo, *c.undoLength = c.undo[:0], 0
	if len(c.held) < c.compactAt+compactKeysMin {
		return
	}
	kept := 0
	for i := range c.held {
		h := &c.held[i]
		if h.isNoOp() {
			delete(c.index, h.encodedKey)
			continue
		}
		if kept != i {
			c.held[kept], c.index[h.encodedKey] = *h, kept
		}
		kept++
	}
	c.held, *c.heldLength, c.compactAt = truncate(c.held, int64(kept)), int64(kept), 2*kept
}

func (c *coalescer[K, V]) add(change Change[K, V]) {
	key := c.keys.Encode(change.Key)
	i, held := c.index[string(key)]
	switch {
	case held:
		c.undo = append(c.undo, overwritten[V]{i, c.held[i].New, c.held[i].Headers})
		*c.undoLength++
		c.held[i].New, c.held[i].Headers = change.New, cloneHeaders(change.Headers)
	case c.op.Step().Eager:
		c.release(bytes.Clone(key), &change)
	case len(c.held) < coalescedKeysMax:
		change.Headers = cloneHeaders(change.Headers)
		h := heldChange[K, V]{change, string(key)}
		c.index[h.encodedKey] = len(c.held)
		c.held = append(c.held, h)
		*c.heldLength++
	default:
		c.emit(change)
	}
}

// rollback undoes the changes since the savepoint. It cannot undo a flush, which is safe because a
// task whose flush fails is never committed.
func (c *coalescer[K, V]) rollback() {
	for _, u := range slices.Backward(c.undo[*c.undoLength:]) {
		if u.index < len(c.held) {
			c.held[u.index].New, c.held[u.index].Headers = u.row, u.headers
		}
	}
	*c.heldLength = min(*c.heldLength, int64(len(c.held)))
	for _, h := range c.held[*c.heldLength:] {
		delete(c.index, h.encodedKey)
	}
	c.held, c.undo = truncate(c.held, *c.heldLength), truncate(c.undo, *c.undoLength)
}

func (c *coalescer[K, V]) flush() {
	key := []byte{}
	for i := range c.held {
		h := &c.held[i]
		if c.flushed++; h.isNoOp() {
			continue
		}
		key = append(key[:0], h.encodedKey...)
		c.release(key, &h.Change)
		c.op.SendFlushed()
	}
	clear(c.index)
	c.held, *c.heldLength, c.compactAt, c.flushed = truncate(c.held, 0), 0, 0, 0
}

// release emits a change, which fails independently of the step.
func (c *coalescer[K, V]) release(key []byte, change *Change[K, V]) {
	var value []byte
	if change.New.Present && c.values != nil && c.op.WritesDeadLetters() {
		var outage error
		encode := func() { value, outage = flow.TryEncodeUnlessDown(c.values, nil, change.New.Value) }
		if encode(); outage != nil { // a dead letter would lack the value
			c.op.Isolate("update", key, nil, change.New.Time, func() {
				if encode(); outage != nil {
					c.op.Fail(outage)
				}
			})
		}
	}
	c.op.Isolate("update", key, value, change.New.Time, func() { c.emit(*change) })
}

// cloneHeaders keeps a held change from retaining the fetch response that it came from.
func cloneHeaders(headers []gateway.Header) (cloned []gateway.Header) {
	for _, h := range headers {
		cloned = append(cloned, gateway.Header{Key: strings.Clone(h.Key), Value: bytes.Clone(h.Value)})
	}
	return cloned
}

func truncate[T any](s []T, length int64) []T {
	clear(s[length:])
	return s[:length]
}
