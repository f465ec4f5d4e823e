package store

import (
	"cmp"
	"container/heap"
	"strings"
)

// scansPerTTL trades the time of scanning a store against the memory of its expiryQueue.
const scansPerTTL = 8

// expiryQueue orders the entries that expire next. It is not durable: a scan of the store refills
// it whenever the horizon has passed until.
//
// It has every entry with a timestamp before until. It may also have duplicates, and keys that have
// been written since.
type expiryQueue struct {
	until   int64
	entries expiryHeap
}

type expiring struct {
	timestamp int64
	key       string
}

// KeepExpired makes the caller responsible for deleting the entries that NextExpired returns. Get
// and Range find them until then, so that the store agrees with the updates emitted so far.
func (s *Store) KeepExpired() { s.keepsExpired = true }

// NextExpired returns the expired entry with the lowest timestamp, and among those the lowest key.
// The result depends only on the store's contents and its horizon.
func (s *Store) NextExpired() (key, value []byte, timestamp int64, found bool) {
	q := &s.expiry
	if q.until < s.horizon {
		s.refillExpiry()
	}
	for len(q.entries) > 0 && q.entries[0].timestamp < s.horizon {
		key = []byte(q.entries[0].key)
		value, timestamp, found = s.Get(key)
		if found && timestamp == q.entries[0].timestamp {
			return key, value, timestamp, true
		}
		heap.Pop(&q.entries)
	}
	return nil, nil, 0, false
}

func (s *Store) refillExpiry() {
	s.expiry = expiryQueue{until: s.horizon + s.ttlMillis/scansPerTTL}
	s.Range(nil, nil, func(key, _ []byte, timestamp int64) bool {
		s.expiry.add(key, timestamp)
		return true
	})
}

// requeue adds an entry whose write has been undone, since NextExpired may have dropped it.
func (s *Store) requeue(e *entry) {
	if !e.dirty && e.backend == unread {
		s.load(e)
	}
	if e.present {
		_, timestamp := unstamp(e.stamped)
		s.expiry.add(e.key, timestamp)
	}
}

// add must be called whenever a key gets a value.
func (q *expiryQueue) add(key []byte, timestamp int64) {
	if timestamp < q.until {
		heap.Push(&q.entries, expiring{timestamp, string(key)})
	}
}

// expiryHeap implements heap.Interface.
type expiryHeap []expiring

func (h expiryHeap) Len() int      { return len(h) }
func (h expiryHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *expiryHeap) Push(e any)   { *h = append(*h, e.(expiring)) }

// Less implements heap.Interface.
func (h expiryHeap) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(h[i].timestamp, h[j].timestamp), strings.Compare(h[i].key, h[j].key)) < 0
}

// Pop implements heap.Interface.
func (h *expiryHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
