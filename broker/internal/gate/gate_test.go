package gate

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/task"
)

func TestWorkStartsInOrderAndOvertakesAStall(t *testing.T) {
	loop := task.NewLoop(1)
	g, started := New(loop, 10, time.Second), ""
	var passes [5]Pass
	for i, size := range []int{6, 6, 1, 50, 1} {
		start := func() { started += fmt.Sprint(i) }
		if g.Enter(&passes[i], "", size, start) {
			start()
		}
	}
	expect := func(after time.Duration, want string) {
		t.Helper()
		loop.Turn(loop.Now().Plus(after))
		if started != want {
			t.Fatalf("started %q, want %q", started, want)
		}
	}
	expect(0, "0")
	passes[0].Release()
	expect(0, "012")
	expect(time.Second, "0123")
	passes[1].Release() // no longer counted
	expect(0, "0123")
	passes[3].Release()
	expect(0, "01234")
}

func TestApplicationsTakeTurns(t *testing.T) {
	loop := task.NewLoop(1)
	g, started := New(loop, 1, time.Second), ""
	for _, clientID := range []string{"x-1", "x-2", "x-3", "x-4", "y-1", "y-2"} {
		g.Enter(&Pass{}, clientID, 1, func() { started += " " + clientID })
	}
	for range 5 {
		loop.Turn(loop.Now().Plus(time.Second))
	}
	if started != " x-2 y-1 x-3 y-2 x-4" {
		t.Errorf("started%s", started)
	}
}
