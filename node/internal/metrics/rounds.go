package metrics

import (
	"slices"
	"sync"
	"time"
)

// heldBytesMax is the memory of pages that slow scrapers may hold before new scrapers share one.
const heldBytesMax = 8 << 20

// rounds shares pages among concurrent scrapers, so that their number does not multiply the work or
// the memory. No scraper waits for another one's connection.
type rounds struct {
	mutex sync.Mutex
	// open has the rounds that are collecting or have readers, oldest first. Only the last one can be
	// collecting.
	open []*round
}

// round is one collection and its readers.
type round struct {
	began   time.Time
	readers map[*reader]bool
	// done is closed once page or err is set.
	done chan struct{}
	page *page
	err  error
}

// reader is a scraper. abort makes its writes fail.
type reader struct{ abort func() }

// join returns the round that a scraper reads. If isNew is set, the caller must collect a page and
// call finish. If the pages use too much memory, the scraper shares the newest. If that one is too
// old, the readers of the oldest are aborted instead.
func (all *rounds) join(scraper *reader, now time.Time) (r *round, isNew bool) {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	if n := len(all.open); n > 0 {
		r = all.open[n-1]
		if r.page == nil || (all.isFull() && now.Sub(r.began) < scrapeTimeout) {
			r.readers[scraper] = true
			return r, false
		}
	}
	for all.isFull() {
		for slow := range all.open[0].readers {
			slow.abort()
		}
		all.open = slices.Delete(all.open, 0, 1)
	}
	r = &round{began: now, readers: map[*reader]bool{scraper: true}, done: make(chan struct{})}
	all.open = append(all.open, r)
	return r, true
}

// isFull reports whether there is no room for another page. There is always room for two. No round
// may be collecting.
func (all *rounds) isFull() bool {
	var bytes int64
	for _, r := range all.open {
		bytes += r.page.bytes
	}
	return len(all.open) >= 2 && bytes >= heldBytesMax
}

func (all *rounds) finish(r *round, p *page, err error) {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	r.page, r.err = p, err
	close(r.done)
	all.removeUnused()
}

func (all *rounds) leave(r *round, scraper *reader) {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	delete(r.readers, scraper)
	all.removeUnused()
}

func (all *rounds) removeUnused() {
	all.open = slices.DeleteFunc(all.open, func(r *round) bool {
		return r.err != nil || (r.page != nil && len(r.readers) == 0)
	})
}
