package quotas

import (
	"testing"

	"odradek/core/base/budget"
	"odradek/core/env"
	"odradek/replica/shardtest"
)

func TestClientStateLimit(t *testing.T) {
	for _, c := range []struct {
		name                           string
		setting, memory, machine, want int64
	}{
		{name: "unknown memory"},
		{name: "machine", machine: 8 << 30, want: 3 << 30},
		{name: "container", memory: 256 << 20, machine: 8 << 30, want: 96 << 20},
		{name: "tiny container", memory: 1 << 20, want: defaultBytesMin},
		{name: "setting", setting: 1000, memory: 256 << 20, want: 1000},
	} {
		s := shardtest.New(t)
		s.MemoryBytes = c.memory
		s.Node.ClientStateMaxBytes = c.setting
		NewStateLimiter(s.Context, c.machine)
		if got := s.Budget.LimitBytes; got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}

func TestClientStateRejectionsAreReported(t *testing.T) {
	s := shardtest.New(t)
	lines := 0
	s.World.Log = func(env.Level, string, ...any) { lines++ }
	l := NewStateLimiter(s.Context, 1<<20)
	reject := func(kind budget.Kind) {
		account := s.Budget.Open(kind)
		account.Admits(budget.Claim{Bytes: 1 << 30})
	}
	reject(budget.FetchSessions)
	if l.IsFull() {
		t.Error("a full cache shows in the node's health")
	}
	reject(budget.Groups)
	reject(budget.Groups)
	if !l.IsFull() || lines != 2 {
		t.Errorf("full: %v; %d log lines, want one for each kind", l.IsFull(), lines)
	}
	s.World.Loop.Advance(s.World.Loop.Now().Plus(fullDuration))
	if l.IsFull() {
		t.Error("the condition does not end")
	}
}
