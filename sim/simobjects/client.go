package simobjects

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

const (
	// LateMax bounds the time from the end of a request's transfer to its effect.
	LateMax = 30 * time.Second
	// StaleMax bounds the age of a listing.
	StaleMax = 5 * time.Second
	// Hang is the duration of a request without a response, unless its deadline is earlier.
	Hang = 2 * time.Minute
)

// Request describes a request to Client.Decide.
type Request struct {
	Verb Verb
	// Key is the prefix for a List.
	Key string
	// Bytes is the size of the object or range to transfer.
	Bytes int
}

// Fate is what happens to a request. Its times count from the end of the transfer, which is the
// start of the request unless it stalls or the link is slow.
type Fate struct {
	// Stall is how long the transfer stops halfway. A request that times out then has no effect.
	Stall time.Duration
	// Effect is when the bucket handles the request, unless it is Dropped. It is at most LateMax, and
	// independent of the caller's deadline and life.
	Effect  time.Duration
	Dropped bool
	// Response is when the call returns. It fails with Err if that is set, and with
	// env.ErrUnavailable if the bucket has not handled the request by then.
	Response time.Duration
	Err      error
	// Garble, if not zero, selects the damage to a read. A Get returns truncated data or a flipped
	// bit. A List returns a short page or a stale one.
	Garble uint64
}

// Outage makes requests fail without an effect.
type Outage struct {
	// Node is the only affected Client.Node, or empty for all.
	Node          string
	Reads, Writes bool
	// Err is the error of the requests. If it is nil, they hang.
	Err error
}

// Begin starts an outage, which lasts until end is called. It affects only clients.
func (b *Bucket) Begin(o Outage) (end func()) {
	b.outages = append(b.outages, &o)
	return func() {
		b.outages = slices.DeleteFunc(b.outages, func(x *Outage) bool { return x == &o })
	}
}

// Blocking returns an outage that affects a node's requests with a verb, or nil.
func (b *Bucket) Blocking(node string, v Verb) *Outage {
	for _, o := range b.outages {
		if (o.Node == "" || o.Node == node) && (o.Writes && v.Writes() || o.Reads && !v.Writes()) {
			return o
		}
	}
	return nil
}

// Client is an env.ObjectStore with latency and faults. All fields are required.
type Client struct {
	Bucket *Bucket
	// Node names the caller in changes and outages.
	Node string
	// Decide is called at the start of each request that no outage affects.
	Decide func(Request) Fate
	// Later calls fn after d, even if the caller's process has ended.
	Later func(d time.Duration, fn func())
	// Now reads a clock that all clients of the bucket share.
	Now func() kafka.Instant
	// Trace receives an event for each effect and each failure.
	Trace env.Trace
}

const (
	// outageLatency is the duration of a request that an outage rejects.
	outageLatency = 2 * time.Millisecond
	// slow is longer than any request without a fault.
	slow = 150 * time.Millisecond
)

// do makes a request that the bucket handles by calling effect.
func (c *Client) do(t *task.Task, q Request, limit timeout, effect func(Fate) error) error {
	err := fmt.Errorf("%s %s: %w", q.Verb, q.Key, env.ErrUnavailable)
	if limit.deadline <= t.Now() {
		return err
	}
	c.Bucket.Requests[q.Verb]++
	fate := Fate{Dropped: true, Response: Hang}
	if o := c.Bucket.Blocking(c.Node, q.Verb); o != nil && o.Err != nil {
		fate.Response, fate.Err = outageLatency, o.Err
	} else if o == nil {
		fate = c.Decide(q)
	}
	assert.That(fate.Effect <= LateMax, "a request takes effect within LateMax")
	limit.extend(t.Now())
	if !fate.Dropped && !c.transfer(t, q, fate.Stall, &limit) {
		c.Trace.Event("object transfer times out", q.Key, int64(q.Bytes), 0)
		return err
	}
	deadline := limit.deadline
	result := err
	if !fate.Dropped {
		c.Later(fate.Effect, func() {
			if result = effect(fate); result == nil {
				c.Trace.Event("object "+q.Verb.String(), q.Key, int64(q.Bytes), 0)
			}
		})
	}
	due := t.Now().Plus(fate.Response)
	if fate.Err != nil || fate.Garble != 0 || fate.Response > slow {
		c.Bucket.DisturbedUntil = max(c.Bucket.DisturbedUntil,
			c.Now().Plus(min(due, deadline).Since(t.Now())))
	}
	t.SleepUntil(min(due, deadline))
	switch {
	case due > deadline:
	case fate.Err != nil:
		err = fmt.Errorf("%s %s: %w", q.Verb, q.Key, fate.Err)
	default:
		err = result
	}
	if err != nil {
		c.Trace.Event("object request fails", err.Error(), 0, 0)
	}
	return err
}

// Put implements env.ObjectStore.
func (c *Client) Put(t *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	var stored env.ObjectVersion
	sent := versionOf(q.Data)
	limit := timeout{q.Deadline, q.IdleTimeout}
	err := c.do(t, Request{Put, q.Key, len(q.Data)}, limit, func(Fate) (err error) {
		assert.That(versionOf(q.Data) == sent, "the buffer of a Put is unchanged until its effect")
		c.remember(q.Key)
		stored, err = c.Bucket.put(c.Node, q)
		return err
	})
	if err != nil {
		return "", err
	}
	return stored, nil
}

// Delete implements env.ObjectStore.
func (c *Client) Delete(t *task.Task, q env.DeleteRequest) error {
	return c.do(t, Request{Verb: Delete, Key: q.Key}, timeout{q.Deadline, 0}, func(Fate) error {
		c.remember(q.Key)
		c.Bucket.change(c.Node, q.Key, env.Object{})
		return nil
	})
}

// Get implements env.ObjectStore. It writes to the buffer at the request's effect, which may be
// after the call has failed.
func (c *Client) Get(t *task.Task, q env.GetRequest) (env.Object, error) {
	var o env.Object
	request := Request{Get, q.Key, len(c.Bucket.Peek(q.Key))}
	err := c.do(t, request, timeout{q.Deadline, q.IdleTimeout}, func(fate Fate) (err error) {
		o, err = c.Bucket.get(q)
		o.Data = garble(o.Data, fate.Garble)
		return err
	})
	if err != nil {
		spoil(q.Buffer)
		return env.Object{}, err
	}
	return o, nil
}

// GetRange implements env.RangeReader. It is a Get in every other respect.
func (c *Client) GetRange(t *task.Task, q env.RangeRequest) (env.ObjectRange, error) {
	var part env.ObjectRange
	request := Request{Get, q.Key, len(c.Bucket.peekRange(q))}
	err := c.do(t, request, timeout{q.Deadline, q.IdleTimeout}, func(fate Fate) (err error) {
		part, err = c.Bucket.getRange(q)
		part.Data = garble(part.Data, fate.Garble)
		return err
	})
	if err != nil {
		spoil(q.Buffer)
		return env.ObjectRange{}, err
	}
	return part, nil
}

// garble applies a Fate.Garble to downloaded data.
func garble(data []byte, corruption uint64) []byte {
	if corruption == 0 || len(data) == 0 {
		return data
	}
	at := (corruption >> 4) % uint64(len(data))
	data[at] ^= 1 << (corruption & 7)
	if corruption&8 != 0 {
		return data[:at]
	}
	return data
}

// spoil overwrites the start of the buffer of a failed download.
func spoil(buffer []byte) {
	copy(buffer[:cap(buffer)], bytes.Repeat([]byte{0xDB}, min(cap(buffer), 4096)))
}

// List implements env.ObjectStore.
func (c *Client) List(t *task.Task, q env.ListRequest) (env.ObjectPage, error) {
	var page env.ObjectPage
	err := c.do(t, Request{Verb: List, Key: q.Prefix}, timeout{q.Deadline, 0}, func(fate Fate) error {
		entries := c.Bucket.entries(q.Prefix)
		if fate.Garble&1 != 0 {
			q.Limit = min(q.Limit, 1+int(fate.Garble>>1&3))
		} else if fate.Garble != 0 {
			entries = c.rewind(entries, q.Prefix, time.Duration(fate.Garble%uint64(StaleMax)))
		}
		page = pageOf(entries, q)
		return nil
	})
	if err != nil {
		return env.ObjectPage{}, err
	}
	return page, nil
}

// pastChange is the state of a key before a change.
type pastChange struct {
	at      kafka.Instant
	entry   env.ObjectEntry
	existed bool
}

// remember records the state of a key that is about to change.
func (c *Client) remember(key string) {
	b, old := c.Bucket, c.Bucket.Peek(key)
	for len(b.recent) > 0 && c.Now().Since(b.recent[0].at) > StaleMax {
		b.recent = b.recent[1:]
	}
	b.recent = append(b.recent,
		pastChange{c.Now(), env.ObjectEntry{Key: key, Size: int64(len(old))}, old != nil})
}

// rewind undoes the changes of the last period in the sorted entries with a prefix.
func (c *Client) rewind(entries []env.ObjectEntry, prefix string,
	period time.Duration) []env.ObjectEntry {
	for _, past := range slices.Backward(c.Bucket.recent) {
		if c.Now().Since(past.at) > period || !strings.HasPrefix(past.entry.Key, prefix) {
			continue
		}
		i, exists := slices.BinarySearchFunc(entries, past.entry.Key,
			func(e env.ObjectEntry, key string) int { return strings.Compare(e.Key, key) })
		if exists {
			entries = slices.Delete(entries, i, i+1)
		}
		if past.existed {
			entries = slices.Insert(entries, i, past.entry)
		}
	}
	return entries
}
