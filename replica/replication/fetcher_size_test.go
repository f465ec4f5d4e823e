package replication

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

const mib = 1 << 20

func defaultSizer() fetchSizer {
	return fetchSizer{partition: sizeSetting{bytes: mib}, response: sizeSetting{bytes: 10 * mib},
		minimum: sizeSetting{bytes: 1}}
}

// drain fetches one partition's backlog over a link, and returns the size of the last response.
func drain(z *fetchSizer, delay time.Duration, perSecond, memory int) (bytes int) {
	for range 30 {
		q := &kmsg.FetchRequest{MaxWaitMillis: 500, MaxBytes: int32(z.responseBytes(memory))}
		z.prepare(q, 0)
		bytes = min(z.partitionBytes(int(q.MaxBytes)), int(q.MaxBytes))
		first := kafka.Instant(0).Plus(delay)
		z.observe(bytes, first, first.Plus(time.Duration(bytes)*time.Second/time.Duration(perSecond)))
	}
	return bytes
}

// The rows share a sizer, so each starts from the previous link's estimates.
func TestFetchSizeFollowsBandwidthTimesDelay(t *testing.T) {
	const near, far = 200 * time.Microsecond, 80 * time.Millisecond
	z := defaultSizer()
	for _, c := range []struct {
		name                    string
		delay                   time.Duration
		perSecond, memory, want int // in MiB
		partition, response     bool
	}{
		{name: "local", delay: near, perSecond: 1000, memory: 128, want: 1},
		{name: "distant", delay: far, perSecond: 50, memory: 128, want: 18},
		{name: "distant and slow", delay: far, perSecond: 2, memory: 128, want: 1},
		{name: "distant and fast", delay: far, perSecond: 1000, memory: 128, want: 24},
		{name: "little memory", delay: far, perSecond: 1000, memory: 4, want: 3},
		{name: "explicit partition", delay: far, perSecond: 1000, memory: 128, want: 1, partition: true},
		{name: "explicit response", delay: far, perSecond: 1000, memory: 4, want: 8, response: true},
		{name: "local again", delay: near, perSecond: 1000, memory: 128, want: 1},
	} {
		z.partition.explicit, z.response.explicit = c.partition, c.response
		if got := drain(&z, c.delay, c.perSecond*mib, c.memory*mib); (got+mib/2)/mib != c.want {
			t.Errorf("%s: responses have %d bytes, want about %d MiB", c.name, got, c.want)
		}
	}
}

func TestOnlyBulkTrafficWaitsAtTheLeader(t *testing.T) {
	for _, c := range []struct {
		name      string
		lastBytes int
		explicit  bool
		wantMs    int32
	}{
		{"burst", 5 * mib, false, 20},
		{"one large batch", mib, false, 500},
		{"small records", 1000, false, 500},
		{"explicit replica.fetch.min.bytes", 5 * mib, true, 500},
	} {
		z := defaultSizer()
		z.minimum.explicit = c.explicit
		drain(&z, 80*time.Millisecond, 100*mib, 128*mib)
		at := kafka.Instant(0).Plus(100 * time.Millisecond)
		for range 2 {
			z.observe(c.lastBytes, at, at.Plus(time.Millisecond))
		}
		q := &kmsg.FetchRequest{MaxWaitMillis: 500, MaxBytes: 10 * mib}
		if z.prepare(q, 0); q.MaxWaitMillis != c.wantMs || (q.MinBytes == 1) != (c.wantMs == 500) {
			t.Errorf("%s: waits %d ms for %d bytes", c.name, q.MaxWaitMillis, q.MinBytes)
		}
	}
}
