package source

import (
	"fmt"
	"runtime"
	"testing"

	"odradek/connect"
)

func TestMemoryIsBounded(t *testing.T) {
	const rows, wideRows, limit = 250_000, 300, 32 << 20
	h := newHarness(t, "CREATE TABLE t (id int, v text); ALTER TABLE t REPLICA IDENTITY FULL",
		"max.batch.size=2000000")
	h.open()
	h.expect()
	h.sql(fmt.Sprintf(`INSERT INTO t SELECT generate_series(1, %d);
		INSERT INTO t SELECT %[1]d + generate_series(1, %d), repeat('x', 200000)`, rows, wideRows))
	for _, phase := range []string{"transaction", "snapshot"} {
		var count, sum int64
		var peak uint64
		h.drain(func(r connect.Record) {
			sum += int64(get(r.Value, "after", "id").Data.(int32))
			if count++; count%10_000 == 1 || count > rows {
				var stats runtime.MemStats
				runtime.ReadMemStats(&stats)
				peak = max(peak, stats.HeapInuse)
			}
		})
		h.equal([]int64{count, sum}, []int64{rows + wideRows, count * (count + 1) / 2})
		if t.Logf("%s: peak heap %d MiB", phase, peak>>20); peak > limit {
			t.Errorf("the limit is %d MiB", limit>>20)
		}
		h.open("snapshot.mode=always")
	}
}

// BenchmarkSource reads rows and converts them to JSON. Its time includes waiting for the server.
func BenchmarkSource(b *testing.B) {
	for _, mode := range []string{"initial", "no_data"} {
		b.Run(mode, func(b *testing.B) {
			h := newHarness(b, `CREATE TABLE t (id bigint PRIMARY KEY, customer int, note text,
				total numeric(12,2), placed timestamptz)`, "snapshot.mode="+mode)
			if mode == "no_data" {
				h.open()
			}
			h.sql(fmt.Sprintf(`INSERT INTO t SELECT i, i %% 1000, repeat('x', 60), i * 0.01, now()
				FROM generate_series(1, %d) i`, b.N))
			if mode == "initial" {
				h.open()
			}
			converter, buffer := h.jsonConverter("false"), []byte{}
			b.ReportAllocs()
			b.ResetTimer()
			h.drain(func(r connect.Record) {
				var err error
				if buffer, err = converter.Append(buffer[:0], r.Value); err != nil {
					b.Fatal(err)
				}
			})
			b.StopTimer()
		})
	}
}
