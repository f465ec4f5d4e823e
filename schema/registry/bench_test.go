package registry

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/schema/registry/state"
)

// BenchmarkLoad starts an instance on 100,000 distinct schemas of 1 KB in 10,000 subjects. The
// broker runs in the same process. On a 2.0 GHz Xeon, it took 3.3 s and 136 MiB of live heap.
func BenchmarkLoad(b *testing.B) {
	const versions = 100_000
	s := newSite(b, nodetest.Topic(DefaultTopic, 1, "cleanup.policy=compact"))
	var fields strings.Builder
	for i := range 17 {
		fmt.Fprintf(&fields, `,{"name":"field_%d","type":["null","string"],"default":null}`, i)
	}
	for chunk := range versions / 1000 {
		var records []state.Record
		for i := range 1000 {
			n := chunk*1000 + i
			place := fmt.Sprintf(`"subject":"topic-%d-value","version":%d`, n%10_000, 1+n/10_000)
			text := fmt.Sprintf(`{"type":"record","name":"R%d","fields":[%s]}`, n, fields.String()[1:])
			records = append(records, state.Record{
				Key:   fmt.Appendf(nil, `{"keytype":"SCHEMA",%s,"magic":1}`, place),
				Value: fmt.Appendf(nil, `{%s,"id":%d,"schema":%q,"deleted":false}`, place, n+1, text)})
		}
		s.produce(records...)
	}
	for b.Loop() {
		before := liveBytes(b)
		r := s.open()
		if loaded := suite.Must(r.Current(b.Context())).Len(); loaded != versions {
			b.Fatalf("loaded %d versions", loaded)
		}
		b.ReportMetric(float64(liveBytes(b)-before)/1e6, "live-MB")
		r.Close()
	}
}

func liveBytes(b *testing.B) int64 {
	b.StopTimer()
	defer b.StartTimer()
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// BenchmarkRegister registers new schemas from concurrent clients. On a 2.0 GHz Xeon, one client
// reached 150 per second. 60 clients reached 2,400, or 870 through three instances.
func BenchmarkRegister(b *testing.B) {
	for _, c := range []struct{ instances, clients int }{{1, 1}, {1, 60}, {3, 3}, {3, 60}} {
		b.Run(fmt.Sprintf("instances=%d/clients=%d", c.instances, c.clients), func(b *testing.B) {
			s := newSite(b)
			var instances []*Registry
			for range c.instances {
				instances = append(instances, s.open())
				suite.Must(instances[len(instances)-1].Current(b.Context()))
			}
			var next atomic.Int64
			var clients sync.WaitGroup
			slowest := make([]time.Duration, c.clients)
			b.ResetTimer()
			for i := range c.clients {
				clients.Go(func() {
					for n := int(next.Add(1)); n <= b.N; n = int(next.Add(1)) {
						start := time.Now()
						suite.Must(instances[i%c.instances].Register(b.Context(), fmt.Sprint(n), numbered(n), false))
						slowest[i] = max(slowest[i], time.Since(start))
					}
				})
			}
			clients.Wait()
			b.ReportMetric(float64(slices.Max(slowest).Milliseconds()), "slowest-ms")
		})
	}
}

// BenchmarkLookup compares a cached lookup with one that catches up first.
func BenchmarkLookup(b *testing.B) {
	s := newSite(b)
	r := s.open()
	id := s.register(r, "a", 1)
	b.Run("id", func(b *testing.B) {
		for b.Loop() {
			suite.Must(r.ByID(b.Context(), "a", id))
		}
	})
	b.Run("schema", func(b *testing.B) {
		for b.Loop() {
			suite.Must(r.Lookup(b.Context(), "a", numbered(1), false))
		}
	})
}
