package replication

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// A fetcher has one request in flight, so its link is idle for one round trip per response. It
// therefore requests a window of several times bandwidth x delay. On a local network that is below
// the default sizes, which then apply: a larger response would only delay other partitions.
//
// A long poll hides the delay, so the request after a large response is a probe, which the leader
// may hold for only a fraction of the delay. A probe also asks the leader to use that time. It
// acknowledges records, producers respond with a burst, and a response with only the burst's first
// batch would leave the rest waiting for another round trip.
const (
	// windowRoundTrips is how many round trips receiving and flushing a window should take, up to
	// windowTimeMax. With 6, the link is busy about 85% of the time.
	windowRoundTrips = 6
	windowTimeMax    = 500 * time.Millisecond
	// windowGrowth limits the window to a multiple of the largest response so far.
	windowGrowth = 4
	// windowBytesMax is about the most that a producer's connection can have unreplicated.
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
	// probeBackoffMax is the most probes to skip after several in a row have found little.
	probeBackoffMax = 32
)

// sizeSetting is a replica.fetch.* setting. Only one that is not explicit adapts.
type sizeSetting struct {
	bytes    int
	explicit bool
}

// fetchSizer chooses the sizes of a fetcher's requests.
type fetchSizer struct {
	partition, response, minimum sizeSetting

	window int
	// delays are the times from the latest probes to their first bytes, newest first.
	delays [delaySamples]time.Duration
	// probing is set if the current or next request is a probe.
	probing bool
	// skipped counts down the probes to skip, and backoff is its value after the next futile probe.
	skipped, backoff int
	sentAt           kafka.Instant
}

func (s *Manager) newFetchSizer() fetchSizer {
	layers := config.StaticLayers(s.Static)
	setting := func(name string, bytes int) sizeSetting {
		_, source, _ := layers.BrokerValue(name)
		return sizeSetting{bytes, source != config.FromDefault}
	}
	sizes := layers.ReplicaFetch()
	z := fetchSizer{partition: setting(config.ReplicaFetchBytes, s.Node.Cluster.FetchBytes),
		response: setting(config.ReplicaFetchResponseBytes, int(sizes.ResponseBytes)),
		minimum:  setting(config.ReplicaFetchMinBytes, int(sizes.MinBytes))}
	if !z.partition.explicit {
		z.partition.bytes = s.World.Limit("initial bytes of a follower fetch", 256, z.partition.bytes)
	}
	return z
}

// responseBytes returns the size limit of a response, given the fetcher's share of memory.
func (z *fetchSizer) responseBytes(memory int) int {
	if z.response.explicit {
		return z.response.bytes
	}
	if z.partition.explicit {
		memory = max(memory, z.partition.bytes)
	}
	return max(min(max(z.response.bytes, z.window), memory), z.minimum.bytes)
}

// partitionBytes returns the size limit of one partition. Growth leaves a quarter of the response
// to the other partitions.
func (z *fetchSizer) partitionBytes(responseBytes int) int {
	if z.partition.explicit {
		return z.partition.bytes
	}
	return max(z.partition.bytes, min(z.window, responseBytes/4*3))
}

// prepare sets how much a request waits for. q must have its MaxBytes and MaxWaitMillis.
func (z *fetchSizer) prepare(q *kmsg.FetchRequest, now kafka.Instant) {
	z.sentAt, q.MinBytes = now, int32(z.minimum.bytes)
	if z.probing && !z.minimum.explicit {
		q.MaxWaitMillis = min(q.MaxWaitMillis, z.probeWaitMs())
		q.MinBytes = max(1, min(q.MaxBytes, int32(z.partitionBytes(int(q.MaxBytes)))))
	}
}

func (z *fetchSizer) delay() time.Duration { return slices.Min(z.delays[:]) }

func (z *fetchSizer) probeWaitMs() int32 {
	return int32(min(z.delay()/probeWaitDivisor, probeWaitMax).Milliseconds())
}

// observe adapts to a response with the given bytes of records.
func (z *fetchSizer) observe(bytes int, firstByte, flushed kafka.Instant) {
	// Whole batches fill more than half of any limit that holds some back.
	large := bytes > min(z.partition.bytes, z.response.bytes)/2
	if z.probing {
		if !large || z.probeWaitMs() > 0 && bytes <= z.partition.bytes {
			z.skipped, z.backoff = z.backoff, min(2*z.backoff+1, probeBackoffMax)
		} else {
			z.backoff /= 2
		}
		copy(z.delays[1:], z.delays[:])
		z.delays[0] = firstByte.Since(z.sentAt)
	}
	if z.probing = large && z.skipped == 0; !large {
		return
	}
	z.skipped = max(z.skipped-1, 0)
	target := min(windowRoundTrips*z.delay(), windowTimeMax)
	fits := int64(bytes) * int64(target) / int64(max(flushed.Since(firstByte), 1))
	z.window = int(min(fits, int64(max(z.window, windowGrowth*bytes)), windowBytesMax))
}
