package apprun

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/apprun/bridge"
)

func start(t *testing.T, faults NemesisConfig) *Run {
	r := suite.Must(Start(Config{Cluster: bridge.Config{Seed: 1, Nodes: 3, Record: true},
		Faults: faults}))
	suite.NoError(t, r.Cluster.CreateTopic(t.Context(), "t", 1))
	return r
}

func TestBrokerFaultsMoveTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := start(t, NemesisConfig{})
		c := r.Cluster
		leader := func() string {
			if n := c.Leader("t", 0); n != nil {
				return n.Name()
			}
			return ""
		}
		kinds := []string{"kill", "power-loss", "stop", "pause", "isolate"}
		for _, kind := range kinds {
			var old string
			c.Do(func() { old = leader() })
			suite.NoError(t, r.Inject(suite.Must(ParseFault(kind+" leader:t-0"))))
			moved := func() bool { return leader() != "" && leader() != old }
			recovered := func() bool {
				return c.Ready() && len(c.Metadata().Topic("t").Partition(0).ISR) == 3
			}
			err := errors.Join(c.Await(t.Context(), time.Minute, moved), r.Heal(),
				c.Await(t.Context(), time.Minute, recovered))
			if err != nil {
				t.Errorf("%s: %v", kind, err)
			}
		}
		if result := r.Close(nil); result.Verdict != Pass || result.Faults != len(kinds) {
			t.Error(result.Summary(), result.Err)
		}
	})
}

// Without real clients, a run is deterministic.
func TestScriptRepeatsTheDrawnFaults(t *testing.T) {
	run := func(faults NemesisConfig) (result *Result) {
		synctest.Test(t, func(t *testing.T) {
			r := start(t, faults)
			result = r.Close(errors.Join(r.StartFaults(), r.Cluster.Wait(t.Context(), 30*time.Second, nil)))
		})
		return result
	}
	drawn := run(NemesisConfig{Classes: AllFaults})
	scripted := run(NemesisConfig{Script: drawn.Script})
	if drawn.Faults < 2 || scripted.Verdict != Pass || scripted.Report.Hash != drawn.Report.Hash {
		t.Errorf("drawn: %s %v\nscripted: %s %v", drawn.Summary(), drawn.Script, scripted.Summary(),
			scripted.Script)
	}
}

func TestBrokerBugIsReportedAsOurs(t *testing.T) {
	for want, bug := range map[string]func(*task.Task, *env.World){
		"the log is intact":    func(*task.Task, *env.World) { assert.That(false, "the log is intact") },
		"injected cause: none": func(_ *task.Task, w *env.World) { w.Halt(errors.New("none")) },
	} {
		synctest.Test(t, func(t *testing.T) {
			r := start(t, NemesisConfig{})
			r.Cluster.Do(func() { r.Cluster.Nodes[1].Spawn(0, "bug", bug) })
			if r.Cluster.Wait(t.Context(), time.Second, nil) == nil {
				t.Error("the cluster continues")
			}
			result := r.Close(errors.New("the application has lost its connection"))
			var page strings.Builder
			suite.NoError(t, result.WriteTimeline(&page))
			if result.Verdict != BrokerBug || !strings.Contains(result.Err.Error(), want) {
				t.Errorf("got %s: %v", result.Verdict, result.Err)
			}
			if !strings.Contains(page.String(), want) {
				t.Errorf("the timeline lacks %q", want)
			}
		})
	}
}
