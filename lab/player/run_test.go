package player

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/lab/player/stage"
	"odradek/lab/scenario"
)

// Each case tampers with the world in a way that no statement can. The wipe of broker-3 must
// excuse none of them.
func TestBugsAndBounds(t *testing.T) {
	inBroker := func(fn func(*task.Task, *env.World)) func(*stage.Stage) {
		return func(s *stage.Stage) { s.Machines[0].Spawn(0, "tamper", fn) }
	}
	for _, c := range []struct {
		tamper  func(*stage.Stage)
		outcome Outcome
		want    string
	}{
		{inBroker(func(*task.Task, *env.World) { panic("planted") }), Bug, "planted"},
		{inBroker(func(_ *task.Task, w *env.World) { w.Halt(errors.New("planted")) }), Bug, "halts"},
		{eraseDisks, Bug, "R-EpochMonotonic"},
		{func(s *stage.Stage) { s.Charge(1 << 30) }, Invalid, "limit on work"},
		{func(s *stage.Stage) { s.CountTraffic(1 << 30) }, Invalid, "over the network"},
	} {
		file := suite.Must(scenario.Parse("test", "topic t\nwipe 3", nil))
		r := startRun(t.Context(), file, Options{Record: true})
		c.tamper(r.stage)
		r.execute(suite.Must(file.Append("wait 5s")).Statements[2:])
		result := r.finish()
		if result.Outcome != c.outcome || !strings.Contains(fmt.Sprint(result.Err), c.want) {
			t.Errorf("want %s with %q, got %s with %v", c.outcome, c.want, result.Outcome, result.Err)
		}
		suite.NoError(t, result.WritePage(io.Discard))
	}
}

func eraseDisks(s *stage.Stage) {
	for _, m := range s.Nodes() {
		m.Kill()
		for _, name := range m.Disk().Names("") {
			m.Disk().RemoveAll(name)
		}
		m.Start()
	}
}
