package fetch

import "odradek/core/task"

// One record can wake thousands of long polls. A turn retries those of all followers, but only a
// limited number of the others. Each size of poll has its own queue, so none waits for wider ones.

const (
	// retryWorkMax is the work per turn for each queue of consumers, in partitions. Each response
	// counts as responseWork more.
	retryWorkMax = 2048
	responseWork = 16
)

// The indexes of Handler.woken.
const (
	followerQueue = iota
	narrowQueue
	broadQueue
	wideQueue
	hugeQueue
	wokenQueues
)

// poller is a fetch, or a parked leg of another shard's fetch.
type poller interface{ retry() }

type wokenPoll struct {
	poller
	work int
}

// enqueue schedules a retry for the end of this turn or a later one.
func (h *Handler) enqueue(p poller, follower bool, entries int) {
	queue := broadQueue
	work := entries + responseWork
	switch {
	case follower:
		queue = followerQueue
		work = 0
	case h.isHuge(entries):
		queue = hugeQueue
	case h.isWide(entries):
		queue = wideQueue
	case entries <= narrowEntries:
		queue = narrowQueue
	}
	h.woken[queue] = append(h.woken[queue], wokenPoll{p, work})
	h.wokenCount++
}

// RetryWoken reads the woken fetches again and sends the queued events. It runs at the end of every
// turn, after everything that can wake them.
func (h *Handler) RetryWoken() {
	var spent [wokenQueues]int
	for h.wokenCount > 0 { // a retry may wake further polls
		retried := 0
		for queue := range h.woken {
			retried += h.retryQueue(queue, &spent[queue])
		}
		if retried == 0 {
			// A ready task makes the loop take another turn.
			h.World.Loop.SpawnUrgent("continue woken fetches", func(*task.Task) {})
			break
		}
	}
	h.directEntries = 0
	for shard := range h.outbox {
		h.sendEvents(shard)
	}
}

// retryQueue retries polls until the queue's work for this turn is spent, and returns their number.
func (h *Handler) retryQueue(queue int, spent *int) (retried int) {
	for retried < len(h.woken[queue]) && *spent < h.retryWorkMax {
		next := h.woken[queue][retried]
		retried++
		*spent += next.work
		next.retry()
	}
	h.wokenCount -= retried
	polls := h.woken[queue]
	clear(polls[:retried])
	if retried == len(polls) {
		h.woken[queue] = polls[:0]
	} else {
		h.woken[queue] = polls[retried:]
	}
	return retried
}
