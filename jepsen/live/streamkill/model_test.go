package streamkill

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestModel(t *testing.T) {
	const exact = "count 7=1,count 7=2,count 7=3,window 7 0=1,window 7 2000=1,window 7 0=2," +
		"paid 1=7,closed 3 0=1"
	for _, c := range []struct{ old, new, want string }{
		{"", "", "<nil>"},
		{"count 7=2,", "", `has the result "3", expected "2"`},
		{"paid 1=7,", "", "lacks the result"},
		{"paid 1=7,", "paid 1=7,paid 1=7,", "surplus"},
		{"paid 1=7,", "paid 1=7,paid 2=7,", "surplus"},
		{"closed 3 0=1", "closed 3 0=2", `expected "1"`},
	} {
		m := newModel()
		m.add(order{id: 1, customer: 7, shop: 3, placedAt: 10, paidAt: 1010})
		m.add(order{id: 2, customer: 7, shop: 3, placedAt: 2000, paidAt: 3001})
		// arrives after the shop's window has closed
		m.add(order{id: 3, customer: 7, shop: 3, placedAt: 1999})
		var err error
		for result := range strings.SplitSeq(strings.Replace(exact, c.old, c.new, 1), ",") {
			key, value, _ := strings.Cut(result, "=")
			err = cmp.Or(err, m.check(key, value))
		}
		if got := fmt.Sprint(cmp.Or(err, m.complete(time.Now()))); !strings.Contains(got, c.want) {
			t.Errorf("%q replaced by %q: got %s, want %s", c.old, c.new, got, c.want)
		}
	}
}
