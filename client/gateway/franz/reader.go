package franz

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
	"odradek/client/rawfetch"
	"odradek/core/batch"
)

const (
	defaultFetchBytesMax     = 4 << 20
	defaultPartitionBytesMax = 1 << 20
	// completionsMax is how many responses can wait for Poll without blocking their goroutines.
	completionsMax = 64
	noLeader       = -1
)

// reader implements gateway.Reader. It keeps fetched data encoded until Poll returns it. Each
// request runs on a goroutine that passes a completion callback to Poll, so only the caller of Poll
// touches the reader's state.
type reader struct {
	gateway *Gateway
	config  gateway.ReaderConfig
	client  *kgo.Client

	ctx         context.Context
	cancel      context.CancelFunc
	requests    sync.WaitGroup
	completions chan func()

	cursors  map[gateway.TopicPartition]*cursor
	ordered  []*cursor       // in the order of assignment
	fetching map[int32]bool  // IDs of the brokers with a fetch in flight
	fetches  int64           // counts the fetch responses
	links    map[int32]*link // by broker ID

	lookingUp   bool
	confirming  int // the number of confirmDeleted's requests in flight
	lastLookup  time.Time
	lastWarning time.Time
	err         error // a permanent error, which Poll returns

	decoder decoder
	batches []gateway.Batch
}

// link stands for the connection on which a broker receives fetches, until one of them fails.
type link struct{ usedAt time.Time }

// cursor is the state of one assignment of a partition. Assign replaces it, so a response to an
// earlier request changes nothing that is still in use.
type cursor struct {
	gateway.TopicPartition
	position         int64
	lastStableOffset int64 // -1 until the first fetch
	paused           bool
	unassigned       bool  // the next Poll removes it from reader.ordered
	err              error // a permanent error, which Poll returns in Batch.Err

	topicID             [16]byte
	pinned              bool // topicID is from ReaderConfig.TopicID
	leader, leaderEpoch int32
	missingSince        time.Time

	// The link and the leader epoch of the first successful fetch, and whether the latest one differs.
	firstLink   *link
	firstEpoch  int32
	interrupted bool

	fetching bool
	// the value of reader.fetches when this cursor last received data
	servedAt int64
	fetched  []byte           // the record batches that Poll has not returned yet
	aborted  rawfetch.Aborted // the aborted transactions in fetched
	partial  *batch.Records   // iterates over a partly decoded first batch, or is nil
	// requestedAt is when fetched was requested, and gapEnd is Batch.GapEnd of the current Poll.
	requestedAt time.Time
	gapEnd      int64
	batchEpoch  int32 // of the last record batch that was decoded
}

// NewReader implements gateway.Gateway.
func (g *Gateway) NewReader(config gateway.ReaderConfig) (gateway.Reader, error) {
	client, err := g.newClient()
	if err != nil {
		return nil, err
	}
	config.FetchBytesMax = cmp.Or(config.FetchBytesMax, defaultFetchBytesMax)
	config.PartitionBytesMax = cmp.Or(config.PartitionBytesMax, defaultPartitionBytesMax)
	r := &reader{gateway: g, config: config, client: client,
		completions: make(chan func(), completionsMax),
		cursors:     map[gateway.TopicPartition]*cursor{}, fetching: map[int32]bool{},
		links:   map[int32]*link{},
		decoder: decoder{decompressor: rawfetch.Decompressor()}}
	r.ctx, r.cancel = context.WithCancel(g.ctx)
	return r, nil
}

func (r *reader) Assign(p gateway.TopicPartition, offset int64) {
	r.Unassign(p)
	c := &cursor{TopicPartition: p, position: offset, lastStableOffset: -1, leader: noLeader}
	if r.config.TopicID != nil {
		c.topicID = r.config.TopicID(p.Topic)
		c.pinned = c.topicID != [16]byte{}
	}
	r.cursors[p], r.ordered = c, append(r.ordered, c)
	r.lastLookup = time.Time{}
}

func (r *reader) Unassign(p gateway.TopicPartition) {
	if c := r.cursors[p]; c != nil {
		delete(r.cursors, p)
		c.unassigned = true
	}
}

func (r *reader) Pause(p gateway.TopicPartition) {
	if c := r.cursors[p]; c != nil {
		c.paused = true
	}
}

func (r *reader) Resume(p gateway.TopicPartition) {
	if c := r.cursors[p]; c != nil {
		c.paused = false
	}
}

func (r *reader) Lag(p gateway.TopicPartition) (int64, bool) {
	c := r.cursors[p]
	if c == nil || c.lastStableOffset < 0 {
		return 0, false
	}
	return max(c.lastStableOffset-c.position, 0), true
}

func (r *reader) Poll(timeout time.Duration) ([]gateway.Batch, error) {
	r.advance()
	if len(r.batches) == 0 && timeout > 0 {
		select {
		case complete := <-r.completions:
			complete()
		case <-time.After(min(timeout, calls.MetadataInterval)):
		case <-r.ctx.Done():
		}
		r.advance()
	}
	if err := r.gateway.Wrap("fetch", r.err); err != nil {
		return nil, err
	}
	return r.batches, nil
}

func (r *reader) Close() {
	r.cancel()
	r.client.Close()
	r.requests.Wait()
}

// advance applies responses, decodes the next batches and sends the requests that are due.
func (r *reader) advance() {
	for len(r.completions) > 0 {
		(<-r.completions)()
	}
	r.batches = r.batches[:0]
	r.decoder.reset()
	for _, c := range r.ordered {
		if c.paused || c.unassigned || !c.buffered() && c.err == nil {
			continue
		}
		batch := gateway.Batch{TopicPartition: c.TopicPartition}
		if c.err != nil {
			batch.Err = calls.PartitionError(c.TopicPartition, c.err)
		} else {
			fetched := c.fetched
			batch.Records = r.decoder.decode(c)
			if r.config.Transactions {
				batch.Transactions = producedBefore(c.position, fetched)
			}
		}
		batch.Next, batch.GapEnd, c.gapEnd = c.position, c.gapEnd, 0
		batch.LastStableOffset, batch.RequestedAt = c.lastStableOffset, c.requestedAt
		batch.LeaderEpoch = c.batchEpoch
		r.batches = append(r.batches, batch)
	}
	for _, batch := range r.batches {
		if batch.Err != nil {
			r.Unassign(batch.TopicPartition)
		}
	}
	r.ordered = slices.DeleteFunc(r.ordered, func(c *cursor) bool { return c.unassigned })
	r.lookUpLeaders()
	r.startFetches()
}

// send sends a request in the background. A later Poll calls complete, with nil after a failure.
func (r *reader) send(to kmsg.Requestor, request kmsg.Request, complete func(kmsg.Response)) {
	r.requests.Go(func() {
		response, err := to.Request(r.ctx, request)
		completion := func() {
			if err != nil {
				response = nil
				r.requestFailed(classify(err))
			}
			complete(response)
		}
		select {
		case r.completions <- completion:
		case <-r.ctx.Done():
		}
	})
}

func (r *reader) requestFailed(err error) {
	const warningInterval = 30 * time.Second
	if !gateway.Retriable(err) {
		r.err = err
	} else if time.Since(r.lastWarning) > warningInterval && r.ctx.Err() == nil {
		r.lastWarning = time.Now()
		r.gateway.logger.Warn("fetch failed and will be retried", "error", err)
	}
}

func (c *cursor) buffered() bool { return len(c.fetched) > 0 }
