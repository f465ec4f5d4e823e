package metadata

import (
	"time"

	"odradek/core/base/budget"
	"odradek/core/metadata/image"
	"odradek/core/shard"
	"odradek/core/task"
)

const (
	// cacheLifetime is how long after its first page the cache is emptied. Pages are cheap to encode,
	// so they need to outlast only a burst of requests.
	cacheLifetime = 5 * time.Second
	// cacheBytesMax limits the cache on a node with plenty of memory.
	cacheBytesMax = 64 << 20
	// pageBytes and entryBytes are the heap bytes of an empty page and of an entry.
	pageBytes  = 200
	entryBytes = 16
)

// pageKey locates a page. The hash only selects a candidate, whose inputs are then compared.
type pageKey struct {
	hash     uint64
	version  int16
	listener string
}

// page holds encoded topics and the inputs from which they were encoded. Its bytes never change.
type page struct {
	entries    []entry
	brokers    []*image.Broker
	bytes      []byte
	leaderless int
}

func (p *page) size() int64 { return int64(pageBytes + cap(p.bytes) + entryBytes*cap(p.entries)) }

// cache holds the recent pages of a shard.
type cache struct {
	ctx *shard.Context
	// pages is nil unless expiry is pending.
	pages   map[pageKey]*page
	expiry  *task.Timer
	account budget.Account
	// scratch is the buffer in which pages are encoded.
	scratch []byte
}

func newCache(ctx *shard.Context) *cache {
	c := &cache{ctx: ctx, account: ctx.Budget.Open(budget.Responses)}
	c.expiry = ctx.World.Loop.NewTimer(c.clear)
	return c
}

// offer stores a page if it fits. Pages for named topics may fill only half of the cache: clients
// that each list their topics in another order must not displace the pages for all topics.
func (c *cache) offer(key pageKey, p *page, allTopics bool) {
	if c.pages == nil {
		c.pages = map[pageKey]*page{}
		c.expiry.Set(c.ctx.World.Loop.Now().Plus(cacheLifetime))
	}
	if old := c.pages[key]; old != nil {
		c.account.Add(-old.size())
		delete(c.pages, key)
	}
	claim := budget.Claim{Owner: "Metadata", Bytes: p.size()}
	fits := c.account.Admits
	if !allTopics {
		claim.Bytes += c.account.Bytes()
		fits = c.account.Fits
	}
	if c.account.Bytes()+claim.Bytes <= cacheBytesMax && fits(claim) {
		c.pages[key] = p
		c.account.Add(p.size())
	}
}

func (c *cache) clear() {
	c.pages = nil
	c.scratch = nil
	c.account.Set(0)
}
