package checker

import (
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history"
)

// BenchmarkMillion reads, checks and draws a million operations on one partition. There are 500
// clients, so no moment is quiet, and a fifth of the outcomes are unknown. The memory is the peak
// of the process, so run one case at a time. On two cores of a 2 GHz Xeon, a case takes 13 to 21 s
// and 400 to 560 MiB. A dense partition needs about twice the memory if records were deleted or
// compacted.
func BenchmarkMillion(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(50)) // as jepsen check does
	for _, name := range []string{"legal", "dense", "repeated", "violation"} {
		b.Run(name, func(b *testing.B) {
			file := suite.Must(os.Create(filepath.Join(b.TempDir(), "history.jsonl")))
			defer file.Close()
			want := writeMillion(file, name)
			source := func(visit func(history.Event) error) error {
				suite.Must(file.Seek(0, io.SeekStart))
				return history.Read(file, visit)
			}
			for b.Loop() {
				report := suite.Must(CheckSource(b.Context(), source, Options{}))
				suite.NoError(b, report.WritePage(io.Discard))
				if report.Linearizable != want {
					b.Fatal(report.details())
				}
			}
			var memory runtime.MemStats
			runtime.ReadMemStats(&memory)
			b.ReportMetric(float64(memory.Sys>>20), "peak-MiB")
		})
	}
}

func writeMillion(out io.Writer, name string) Result {
	w := workload{Operations: 1_000_000, Clients: 500, BatchMax: 1, Unknown: true}
	w.Gaps = name != "dense"
	if name == "repeated" {
		w.Values = 10
	}
	want := Pass
	writer := history.NewWriter(out, name)
	w.run(func(e history.Event) {
		if middle := len(e.Records) / 2; name == "violation" && e.Process == "final" && middle > 0 {
			e.Records = slices.Delete(e.Records, middle, middle+3)
			want = Fail
		}
		writer.Write(e)
	})
	suite.MustSucceed(writer.Close())
	return want
}
