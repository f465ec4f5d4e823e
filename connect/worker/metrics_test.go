package worker

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/dev/testkit/suite"
)

func scrape(m *Metrics) string {
	response := httptest.NewRecorder()
	m.ServeHTTP(response, nil)
	return response.Body.String()
}

// awaitSeries waits for a page that has all the lines, which omit the common prefix.
func (f *fixture) awaitSeries(m *Metrics, lines ...string) {
	f.Helper()
	suite.Eventually(f, waitTimeout, func() error {
		page := scrape(m)
		for _, line := range lines {
			if !strings.Contains(page, "\nodradek_connect_"+line+"\n") {
				return fmt.Errorf("%s is missing from:\n%s", line, page)
			}
		}
		return nil
	})
}

func TestMetricsShowAHaltedPartOfARunningTask(t *testing.T) {
	suite.LongOnly(t)
	f := newFixture(t)
	config := f.config("a", longSession)
	config.Metrics = new(Metrics)
	var opens atomic.Int64
	config.Plugins[0].OpenSource = func(ctx context.Context, t *connect.Task) (connect.Source, error) {
		switch opens.Add(1) {
		case 1:
			return nil, errors.New("not yet")
		case 2:
			t.FailPart("table a", connect.Halt(errors.New("restored")))
			t.FailPart("table c", errors.New("locked"))
			t.ReportLoss("table d", errors.New("dropped"))
		}
		return f.source().OpenSource(ctx, t)
	}
	f.limit.Store(2)
	w := f.start(config)
	const name, labels = `i"n\`, `{connector="i\"n\\",task="0"`
	f.put(w, name, "counter errors.retry.timeout=-1")
	f.awaitSeries(config.Metrics, "worker_ready 1", "task_halted"+labels+"} 1",
		"task_state"+labels+`,state="FAILED"} 1`, "task_state"+labels+`,state="RUNNING"} 0`,
		"records_total"+labels+"} 8", "losses_total"+labels+"} 1", "retries_total"+labels+"} 1",
		"failures_total"+labels+"} 2", "rejected_records_total"+labels+"} 0")

	_, err := w.Restart(f.Context(), name, control.AllTasks, false)
	suite.NoError(f, err)
	f.awaitSeries(config.Metrics, "task_halted"+labels+"} 0", "losses_total"+labels+"} 0",
		"task_state"+labels+`,state="RUNNING"} 1`)
	suite.NoError(f, w.Delete(f.Context(), name))
	f.await(false, func() any { return strings.Contains(scrape(config.Metrics), "connector=") })
}

func TestMetricsOutlastAHaltedRun(t *testing.T) {
	suite.LongOnly(t)
	f, danger := newFixture(t), new(atomic.Bool)
	config := f.endangered("", danger)
	config.Metrics = new(Metrics)
	run := func(text string) process {
		return f.spawn(func(ctx context.Context) error {
			return RunConnector(ctx, config, settings(text), nil)
		})
	}
	danger.Store(true)
	f.fails(run("counter name=halted").wait(), "restored")
	other := run("counter name=other")
	f.awaitSeries(config.Metrics, `task_halted{connector="halted",task="0"} 1`,
		`task_state{connector="other",task="0",state="RUNNING"} 1`)
	suite.NoError(f, other.stop())
	f.equal(strings.Contains(scrape(config.Metrics), `"other"`), false)
}
