package bench

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
)

type printedRow struct {
	Dimension, Result, Detail string
	Size, PeakMemory, WaitMs  int64
	CPURatio                  float64
}

func runGrowth(t *testing.T, line string) ([]printedRow, error) {
	return runWithNodes[printedRow](t, "growth "+line)
}

// tiny also keeps a busy machine from fencing the broker.
const tiny = " --scale 0.002 --set broker.session.timeout.ms=60000"

func TestEveryDimensionCompletes(t *testing.T) {
	suite.LongOnly(t)
	for _, d := range dimensions {
		t.Run(d.name, func(t *testing.T) {
			t.Parallel()
			rows, err := runGrowth(t, d.name+" --no-ratio"+tiny)
			r := first(rows)
			if err != nil || r.Result != "ok" || r.Detail != "" || r.PeakMemory == 0 || r.WaitMs == 0 {
				t.Errorf("got %+v, %v", rows, err)
			}
		})
	}
}

func TestRejectionFailsOnlyItsRow(t *testing.T) {
	suite.LongOnly(t)
	rows, err := runGrowth(t,
		"consumer-members groups --combined --shards 2 --set group.consumer.max.size=5"+tiny)
	if err == nil || len(rows) != 2 {
		t.Fatalf("got %+v, %v", rows, err)
	}
	r := rows[0]
	if r.Result != "rejected" || r.CPURatio != 0 || !strings.Contains(r.Detail, "GROUP_MAX_SIZE") {
		t.Errorf("got %+v, want a rejection without a ratio", r)
	}
	if r := rows[1]; r.Result != "ok" || r.CPURatio == 0 {
		t.Errorf("got %+v, want a complete row", r)
	}
}

func TestRefusedConnectionsFailTheRowWithTheirCause(t *testing.T) {
	suite.LongOnly(t)
	b := &growthBench{shards: 1, scale: 1, run: &clusterRun{
		binary: os.Args[0], dir: t.TempDir(), timeout: time.Minute, progress: t.Logf}}
	r := b.measureRow(t.Context(), dimension{
		name: "refused", size: 1, settings: "max.connections.per.ip=20", script: func(t *trial) {
			newGrowthLoad(t.ctx, t.address).connect(30)
			t.await("warnings", 1, func() int {
				return strings.Count(t.cluster.broker.OutputTail(), "connections are refused")
			})
			t.connect(30)
		}})
	explained := strings.Contains(r.last.detail(), "max.connections")
	if !explained || !slices.Contains(r.missed(), "completion") {
		t.Errorf("got %s, which missed %v", r.last.summary(), r.missed())
	}
}

func TestFencingIsDetected(t *testing.T) {
	suite.LongOnly(t)
	b := &growthBench{shards: 1, run: &clusterRun{
		binary: os.Args[0], dir: t.TempDir(), timeout: time.Minute, progress: t.Logf}}
	stall := func(t *trial) {
		t.step("stall")
		t.check(t.cluster.broker.Freeze())
		t.await("fencings", 1, func() int {
			return min(1, strings.Count(t.cluster.nodes[1].OutputTail(), "broker fenced"))
		})
		t.check(t.cluster.broker.Thaw())
	}
	b.noRatio = true
	r := b.measureRow(t.Context(), dimension{name: "stall", script: stall})
	if r.last.err != nil || !slices.Contains(r.missed(), "fencing") {
		t.Errorf("got %s", r.last.summary())
	}
}

// A script has no error handling, so it must return without a broker once its load has failed.
func TestScriptsEndAfterAFailure(t *testing.T) {
	b := &growthBench{scale: 0.002, run: &clusterRun{dir: t.TempDir()}}
	for _, d := range dimensions {
		c, err := b.newCluster(d, growthFactor)
		suite.NoError(t, err)
		failed := &trial{growthLoad: newGrowthLoad(t.Context(), c.plain), bench: b, cluster: c}
		failed.size = growthFactor
		failed.check(errTimeout)
		failed.admin = failed.dial()
		d.script(failed)
		if err := failed.failure(); err != errTimeout || len(failed.steps) > 0 {
			t.Errorf("%s: got %v and the steps %v", d.name, err, failed.steps)
		}
	}
}

func TestListIsScaled(t *testing.T) {
	rows, err := runGrowth(t, "groups --list --scale 2")
	if err != nil || !slices.Equal(rows, []printedRow{{Dimension: "groups", Size: 60_000}}) {
		t.Errorf("got %+v, %v", rows, err)
	}
}

func TestGrowthErrorsNameTheirCause(t *testing.T) {
	for line, want := range map[string]string{
		"gruops":                     "did you mean groups?",
		"zzz":                        "--list",
		"--scale 0":                  "--scale",
		"--scale NaN --list":         "--scale",
		"--memory-limit 256":         "such as 256MiB",
		"--shards 0":                 "--shards",
		"--set shards=2":             "use --shards",
		"acls quotas --binary false": "2 rows did not complete: acls, quotas",
	} {
		if _, err := runGrowth(t, line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}
