package live

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"odradek/netio/loopback"
)

const (
	// delayedChunkBytes is the most that copyDelayed reads at once.
	delayedChunkBytes = 256 << 10
	// delayedChunksMax limits the chunks that copyDelayed has read but not yet written.
	delayedChunksMax = 1024
)

// StartDistantCluster is like StartCluster, but adds a round-trip time to the connections between
// nodes. Clients connect directly. After a successful start, the caller must call stop, which kills
// the brokers.
//
// The delay is added by TCP proxies (relays). TCP itself therefore still sees the loopback
// round-trip time, and its windows do not limit throughput as they would on a real long-distance
// link.
func StartDistantCluster(ctx context.Context, binary, dir string, nodes int, settings []string,
	roundTrip time.Duration) (_ []*Process, stop func() error, err error) {
	c, err := newCluster(nodes, binary, dir, settings)
	if err != nil {
		return nil, nil, err
	}
	if roundTrip > 0 && c.replicated() {
		err = c.delay(roundTrip / 2)
	}
	if err == nil {
		err = c.start(ctx)
	}
	if err != nil {
		return nil, nil, errors.Join(err, c.close())
	}
	return c.processes, c.close, nil
}

// delay routes replication and quorum traffic through delaying relays. Call it before start.
func (c *cluster) delay(oneWay time.Duration) (err error) {
	c.relays = newRelays()
	c.relays.delay = oneWay
	for i, p := range c.processes {
		m := &p.Self
		if m.replicas, err = loopback.FreeAddress(); err != nil {
			return err
		}
		if m.toReplicas, err = c.relays.add(m.ID, m.replicas); err != nil {
			return err
		}
		if m.toPeers, err = c.relays.add(m.ID, m.Peers); err != nil {
			return err
		}
		p.Cluster[i] = *m // all processes share this slice
	}
	return nil
}

// copyDelayed copies a stream, writing each byte after the given delay, and keeps reading in the
// meantime. When either side fails or closes, it closes both.
func copyDelayed(to io.WriteCloser, from io.ReadCloser, delay time.Duration) {
	type buffer [delayedChunkBytes]byte
	type chunk struct {
		data   *buffer
		length int
		due    time.Time
	}
	buffers := sync.Pool{New: func() any { return new(buffer) }}
	inTransit := make(chan chunk, delayedChunksMax)
	go func() { // exits when from is closed
		defer close(inTransit)
		for {
			data := buffers.Get().(*buffer)
			n, err := from.Read(data[:])
			if inTransit <- (chunk{data, n, time.Now().Add(delay)}); err != nil {
				return
			}
		}
	}()
	for c := range inTransit {
		time.Sleep(time.Until(c.due))
		if _, err := to.Write(c.data[:c.length]); err != nil {
			break
		}
		buffers.Put(c.data)
	}
	_, _ = to.Close(), from.Close() // they may be closed already
	for range inTransit {           // unblocks the reader
	}
}
