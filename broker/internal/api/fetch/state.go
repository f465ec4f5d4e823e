package fetch

import "odradek/core/assert"

// fetchState is the step that a fetch is running, or will run next; see fetch.step. An ordinary
// fetch takes the top row, and a long poll goes around the loop until it is ready:
//
//	opening -> loading -> reading -> deciding -> fitting -> responding
//	                         ^           |
//	                         |           v
//	                       woken <--- waiting
type fetchState uint8

const (
	// pooled: the fetch has no request.
	pooled fetchState = iota
	// opening: the request is parsed and admitted, and joins its fetch session.
	opening
	// loading: the entries are built, authorized and divided into legs.
	loading
	// reading: the legs are sent to their shards.
	reading
	// deciding: once the legs have returned, the fetch chooses to respond or to wait.
	deciding
	// waiting: the fetch watches its partitions.
	waiting
	// woken: the wait is over, and the fetch is queued to read again; see woken.go.
	woken
	// fitting: the records are reduced to the size limit; see size_limit.go.
	fitting
	// responding: the response is built and sent.
	responding

	// reloading is like loading, after idle partitions have become active; see idle.go.
	reloading
	// parked: the only leg is on another shard, and waits there if it finds nothing; see park.go.
	parked
	// recalled: the wait is over, and the parked leg has been told to return.
	recalled
	// resting: a wide fetch pauses before it waits again; see wide.go.
	resting
)

// leadsTo reports whether next may follow s.
func (s fetchState) leadsTo(next fetchState) bool {
	readsAgain := next == reading || next == reloading
	switch s {
	case pooled:
		return next == opening
	case opening:
		return next == loading || next == pooled // a rejected request ends at once
	case loading, reloading:
		return next == reading
	case reading:
		return next == deciding
	case deciding:
		return next == fitting || next == waiting || next == resting || next == parked || readsAgain
	case waiting:
		return next == woken
	case woken:
		return readsAgain
	case fitting:
		return next == responding
	case responding:
		return next == pooled
	case parked:
		return next == deciding || next == recalled
	case recalled:
		return next == deciding
	case resting:
		return next == waiting || readsAgain
	default:
		assert.Unreachable("every state of a fetch has transitions")
		return false
	}
}

// enter changes the fetch's state. Nothing else does.
func (f *fetch) enter(next fetchState) {
	assert.That(f.state.leadsTo(next), "a fetch follows its transitions")
	f.state = next
}
