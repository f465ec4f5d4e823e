package measure

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRoundsAlternateUntilATurnFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var turns time.Duration
		turn := func(context.Context) (time.Duration, error) {
			if turns++; turns > 3 {
				return 0, errors.New("crashed")
			}
			return turns, nil
		}
		a := &Contender[time.Duration]{Name: "a", Turn: turn}
		b := &Contender[time.Duration]{Name: "b", Turn: turn}
		var out strings.Builder
		progress := NewProgress(&out)
		first := Round(t.Context(), progress, "first", a, b)
		second := Round(t.Context(), progress, "second", a, b)
		fmt.Fprintln(&out, first, second, a.Results, b.Last())
		const want = "   0.0s  first: a: 1ns\n   0.0s  first: b: 2ns\n   0.0s  second: a: 3ns\n" +
			"<nil> b: crashed [1ns 3ns] 2ns\n"
		if out.String() != want {
			t.Errorf("got\n%swant\n%s", &out, want)
		}
	})
}
