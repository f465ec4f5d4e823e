package replication

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// A fetcher has one request in flight, so its link is idle for one round trip per response. To keep
// that idle time small, it requests a response size, called the window, of several times the
// bandwidth-delay product. On a local network the window is below the default fetch sizes, so the
// defaults apply: a larger response would only delay other partitions.
//
// Pipelined fetches would need a private tag for the flushed offset. With one request in flight,
// that is the fetch offset, which any leader understands.
//
// The network delay cannot be measured with a long poll. The request after a large response is
// therefore a probe, whose maximum wait is only a fraction of the delay.
//
// A probe also raises MinBytes, so that the leader uses the whole wait. The probe acknowledges the
// large response, and producers react to the acknowledgement with a burst of batches. If the leader
// responded at the burst's first batch, the rest would wait for another round trip.
const (
	// windowRoundTrips is how many round trips receiving and flushing a window should take, up to
	// windowTimeMax. With 6, the link is busy about 85% of the time.
	windowRoundTrips = 6
	windowTimeMax    = 500 * time.Millisecond
	// windowGrowth limits the window to a multiple of the largest response so far.
	windowGrowth = 4
	// windowBytesMax is roughly the maximum unreplicated bytes of one producer connection.
	windowBytesMax = 32 << 20
	// The responses of a shard's fetchers share fetchMemoryBytes, or 1/fetchMemoryDivisor of the
	// shard's memory if that is less.
	fetchMemoryBytes   = 256 << 20
	fetchMemoryDivisor = 8
	// delaySamples is the number of recent probes whose minimum is the delay.
	delaySamples = 4
	// A probe waits at the leader for 1/probeWaitDivisor of the delay, up to probeWaitMax.
	probeWaitDivisor = 4
	probeWaitMax     = 25 * time.Millisecond
	// probeBackoffMax limits how many probes in a row are skipped when probes keep returning little
	// data.
	probeBackoffMax = 32
)

// sizeSetting is a replica.fetch.* setting. It adapts only if it was not set explicitly.
type sizeSetting struct {
	bytes    int
	explicit bool
}

// fetchSizer chooses the sizes of a fetcher's requests.
type fetchSizer struct {
	partition, response, minimum sizeSetting

	window int
	// delays has, for each of the latest probes, the time from the request to the first byte of the
	// response. The newest comes first.
	delays [delaySamples]time.Duration
	// probing is set if the current or next request is a probe.
	probing bool
	// skipped counts down the probes to skip. It is set to backoff when a probe returns little data.
	skipped, backoff int
	sentAt           kafka.Instant
}

func (m *Manager) newFetchSizer() fetchSizer {
	layers := config.StaticLayers(m.Static)
	setting := func(name string, bytes int) sizeSetting {
		_, source, _ := layers.BrokerValue(name)
		return sizeSetting{bytes, source != config.FromDefault}
	}
	sizes := layers.ReplicaFetch()
	sizer := fetchSizer{partition: setting(config.ReplicaFetchBytes, m.Node.Cluster.FetchBytes),
		response: setting(config.ReplicaFetchResponseBytes, int(sizes.ResponseBytes)),
		minimum:  setting(config.ReplicaFetchMinBytes, int(sizes.MinBytes))}
	if !sizer.partition.explicit {
		sizer.partition.bytes = m.World.Limit("initial bytes of a follower fetch", 256,
			sizer.partition.bytes)
	}
	return sizer
}

// responseBytes returns the size limit of a response, given the fetcher's share of memory.
func (s *fetchSizer) responseBytes(memory int) int {
	if s.response.explicit {
		return s.response.bytes
	}
	if s.partition.explicit {
		memory = max(memory, s.partition.bytes)
	}
	return max(min(max(s.response.bytes, s.window), memory), s.minimum.bytes)
}

// partitionBytes returns the size limit of one partition. The limit grows with the window, but only
// to three quarters of responseBytes, to leave space for other partitions.
func (s *fetchSizer) partitionBytes(responseBytes int) int {
	if s.partition.explicit {
		return s.partition.bytes
	}
	return max(s.partition.bytes, min(s.window, responseBytes/4*3))
}

// prepare sets the request's MinBytes, and shortens the wait of a probe. q.MaxBytes and
// q.MaxWaitMillis must be set.
func (s *fetchSizer) prepare(q *kmsg.FetchRequest, now kafka.Instant) {
	s.sentAt, q.MinBytes = now, int32(s.minimum.bytes)
	if s.probing && !s.minimum.explicit {
		q.MaxWaitMillis = min(q.MaxWaitMillis, s.probeWaitMs())
		q.MinBytes = max(1, min(q.MaxBytes, int32(s.partitionBytes(int(q.MaxBytes)))))
	}
}

func (s *fetchSizer) delay() time.Duration { return slices.Min(s.delays[:]) }

func (s *fetchSizer) probeWaitMs() int32 {
	return int32(min(s.delay()/probeWaitDivisor, probeWaitMax).Milliseconds())
}

// observe updates the estimates after a response with the given number of record bytes.
func (s *fetchSizer) observe(bytes int, firstByte, flushed kafka.Instant) {
	// A response that was cut off by a size limit fills more than half of that limit.
	large := bytes > min(s.partition.bytes, s.response.bytes)/2
	if s.probing {
		if !large || s.probeWaitMs() > 0 && bytes <= s.partition.bytes {
			s.skipped, s.backoff = s.backoff, min(2*s.backoff+1, probeBackoffMax)
		} else {
			s.backoff /= 2
		}
		copy(s.delays[1:], s.delays[:])
		s.delays[0] = firstByte.Since(s.sentAt)
	}
	if s.probing = large && s.skipped == 0; !large {
		return
	}
	s.skipped = max(s.skipped-1, 0)
	target := min(windowRoundTrips*s.delay(), windowTimeMax)
	fits := int64(bytes) * int64(target) / int64(max(flushed.Since(firstByte), 1))
	s.window = int(min(fits, int64(max(s.window, windowGrowth*bytes)), windowBytesMax))
}
