package bench

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

// runCluster runs a cluster benchmark with one shard per node, and returns its first row.
func runCluster(t *testing.T, line string) (map[string]any, error) {
	rows, err := runWithNodes[map[string]any](t, line+" --set shards=1")
	return first(rows), err
}

func TestBenchmarksReportAndProfile(t *testing.T) {
	suite.LongOnly(t)
	for _, c := range []struct{ line, positive, profile string }{
		{"idle --partitions 2 --time 10ms --settle 0s", "p50Us", "loaded-2-node1.cpu"},
		{"partitions --partitions 3 --write --settle 0s", "fullIsrMs", "restart-node2.heap"},
		{"bulk --rounds 1 --time 10ms", "peakMemory", "bulk-1-node3.cpu"},
		{"distance --round-trip 2ms --acks 1 --time 10ms", "peakMemory", "distance-1-node1.cpu"},
		{"bulk --nodes 1 --connections 1 --rounds 1 --time 10ms --warm-up 0s --against " + os.Args[0],
			"peakMemory", "bulk-1-node1.cpu"},
		{"bulk --nodes 1 --connections 2 --in-flight 8 --batch 170 --record 100 --rounds 1 --time 1s",
			"requestsPerSecond", "bulk-1-node1.cpu"},
		{"replay --rounds 1 --bytes 3MiB", "cpuSecondsPerGib", "disk-1-node1.cpu"},
		{"replay --rounds 1 --bytes 3MiB --seeks 4 --baseline " + os.Args[0], "mibPerSecond",
			"disk-1-node1.cpu"},
		{"latency --nodes 1 --rounds 1 --time 200ms --bulk-time 10ms", "p99Us",
			"after-bulk-1-node1.cpu"},
		{"traffic lz4-tls --nodes 3 --rounds 1 --time 10ms --settle 0s", "limit", "lz4-tls-1-node3.cpu"},
		{"traffic gzip tls-consume tail-100 --rounds 1 --time 10ms --settle 0s --warm-up 0s --against " +
			os.Args[0], "timesLimit", "tail-100-1-node1.cpu"},
	} {
		t.Run(strings.Fields(c.line)[0], func(t *testing.T) {
			t.Parallel()
			profiles := t.TempDir()
			row, err := runCluster(t, c.line+" --profile "+profiles)
			if errors.Is(err, errNotEvicted) {
				t.Skip(err)
			}
			if value, _ := row[c.positive].(float64); err != nil || value <= 0 {
				t.Errorf("got %v, %v", row, err)
			}
			if data, err := os.ReadFile(filepath.Join(profiles, c.profile+".pprof")); len(data) == 0 {
				t.Errorf("no profile: %v", err)
			}
		})
	}
}

func TestTrafficReportsDeferredWorkAndTheCipher(t *testing.T) {
	suite.LongOnly(t)
	row, err := runCluster(t, "traffic tls-produce --rounds 1 --time 10ms --settle 0s")
	if deferred, _ := row["deferred"].(float64); err != nil || deferred <= 0 || row["cipher"] == nil {
		t.Errorf("got %v, %v", row, err)
	}
}

func TestTrafficMeasuresTheBaselineBesideTheOtherBroker(t *testing.T) {
	suite.LongOnly(t)
	rows, err := runWithNodes[map[string]any](t, "traffic lz4 --rounds 1 --time 10ms --settle 0s "+
		"--warm-up 0s --against "+os.Args[0]+" --baseline "+os.Args[0])
	if err != nil || len(rows) != 3 || rows[2]["measured"] != baselineName ||
		rows[2]["enoughFiles"] != true {
		t.Errorf("got %v, %v", rows, err)
	}
}

func TestClusterErrorsNameTheirCause(t *testing.T) {
	for line, want := range map[string]string{
		"idle --partitions 5,4":                      "ascending",
		"idle --rate 0":                              "--rate",
		"partitions --partitions 0":                  "--partitions",
		"distance --acks 0":                          "--acks",
		"bulk --against /missing":                    "--against: cannot run /missing",
		"bulk --set num.partitions=x":                "num.partitions",
		"bulk --set log.dirs=x":                      "use --dir",
		"bulk --nodes 2":                             "--nodes must be 1 or 3",
		"bulk --connections -1":                      "--connections",
		"bulk --connections 2 --producers 2":         "cannot be combined",
		"bulk --batch 4KiB":                          "require --connections",
		"bulk --connections 1 --batch 170":           "--batch must be between",
		"bulk --connections 1 --in-flight 0":         "--in-flight",
		"replay --batch 2MiB":                        "--batch",
		"replay --bytes 1KiB":                        "--bytes",
		"replay --bytes 1MiB --seeks 17":             "--seeks must be between 0 and 16",
		"replay --baseline /missing":                 "--baseline: cannot run /missing",
		"replay --rounds 0":                          "--rounds",
		"latency --rate 0":                           "--rate",
		"latency --bulk-time 0s":                     "--bulk-time",
		"mixed --time 0s":                            "--time",
		"mixed --samples 1":                          "--samples",
		"mixed --backlog 1MiB":                       "--backlog",
		"mixed --warm-up -1s":                        "--warm-up",
		"traffic lz5":                                `unknown row "lz5"; use lz4, snappy`,
		"traffic --time 0s":                          "--time",
		"traffic --settle -1s":                       "--settle",
		"traffic --nodes 2":                          "--nodes must be 1 or 3",
		"tiered --bucket b":                          "require each other",
		"tiered --bucket b --endpoint x":             "--endpoint must be",
		"tiered --bytes 1KiB":                        "--bytes",
		"tiered --set remote.storage.url=s3://other": "--set cannot change the store",
	} {
		if _, err := runCluster(t, line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}
