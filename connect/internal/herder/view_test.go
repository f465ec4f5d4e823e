package herder

import (
	"strings"
	"testing"

	"odradek/connect/internal/control"
	"odradek/core/order"
)

func emptyView() *view {
	return &view{configOffset: 100, connectors: order.NewMap[string, connector](strings.Compare),
		statuses: order.NewMap[statusKey, status](statusKey.compare)}
}

func TestAFormerOwnersStatusIsIgnored(t *testing.T) {
	v := emptyView()
	c := connector{Name: "in", Version: 1, Slots: []slot{{member{"new", "new"}, 20}}}
	v.applyConfig(connectorPrefix+"in", encode(c))
	for _, step := range []struct {
		owner           string
		epoch           int64
		written, result control.State
	}{
		{"old", 10, control.Running, control.Unassigned},
		{"new", 20, control.Running, control.Running},
		{"old", 10, control.Failed, control.Running},
	} {
		v.applyStatus(statusPrefix+string(encode(statusKey{Connector: "in", Epoch: step.epoch})),
			encode(status{MemberID: step.owner,
				Task: control.Task{State: step.written, Worker: step.owner}}))
		if got := v.describe(c).Tasks[0]; got.State != step.result || got.Worker != "new" {
			t.Errorf("after %v: %v", step, got)
		}
	}
}

// FuzzRecords checks that any record that the view accepts can be used and written back.
func FuzzRecords(f *testing.F) {
	f.Add(`{"name":"in","tasks":2,"source":true,"slots":[{"member":"m"}]}`, `{"connector":"in"}`)
	f.Add(`{"name":"in","tasks":-1}`, `{"connector":"in","task":-1}`)
	f.Fuzz(func(t *testing.T, config, key string) {
		v := emptyView()
		v.applyConfig(connectorPrefix+"in", []byte(config))
		v.applyStatus(statusPrefix+key, []byte("{}"))
		v.stopping("in")
		c := v.connector("in").clone()
		c.replaceTasks(c.Spec, control.Running, 1)
		if !v.applyConfig(connectorPrefix+"in", encode(c)) || len(v.describe(c).Tasks) != c.Tasks {
			t.Errorf("%+v is inconsistent", c)
		}
	})
}
