package sharepartition

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/dev/testkit/script"
)

// TestScripts runs one command per line, and writes its result after "=>". Offset ranges are
// inclusive, times are in seconds, and acknowledgement types are the letters g (gap), a (accept), r
// (release), j (reject) and n (renew).
func TestScripts(t *testing.T) {
	format := script.Format{Separator: " => "}
	script.Run(t, "testdata/*.txt", format, func(t *testing.T, commands script.Commands) {
		f := newFixture()
		for c := range commands {
			if result := f.run(c); result != nil {
				c.Printf("%v", result)
			}
			f.checkReload(t)
		}
	})
}

func (f *fixture) run(c *script.Command) any {
	switch c.Name {
	case "limit":
		f.config.DeliveryLimit = int16(c.Int(0))
	case "locks":
		f.config.LocksMax = int64(c.Int(0))
	case "ranges":
		f.config.RangesMax = int64(c.Int(0))
	case "backoff":
		f.config.Backoff = time.Duration(c.Int(0)) * time.Second
	case "dead-letters":
		f.config.DeadLetters = true
	case "no-renew":
		f.config.Renew = false
	case "log-start":
		f.logStart = kafka.Offset(c.Int(0))
	case "append", "append-aborted":
		for _, arg := range c.Rest() {
			f.log = append(f.log, Batch{parseOffsets(c, arg), c.Name != "append"})
		}
	case "fetch", "fetch-strict":
		return f.fetch(Fetch{&Holder{Member: c.Arg(0)}, int64(c.Int(1)), c.Name != "fetch", 20})
	case "ack":
		return f.ack(c)
	case "close":
		return f.p.EndSession(f.now, &Holder{Member: c.Arg(0)}, false)
	case "store":
		w := f.p.BeginWrite()
		f.apply(*w)
		f.p.EndWrite()
		return fmt.Sprintf("start %d, %d finished %v", w.Start, w.Finished, w.Ranges)
	case "archive":
		due := f.p.DeadLetters(int64(c.Int(0)))
		f.p.Archive(due)
		return due
	case "wait":
		f.now = f.now.Plus(time.Duration(c.Int(0)) * time.Second)
		f.p.Expire(f.now)
		return f.describe()
	case "reload":
		f.reload()
		return f.describe()
	default:
		c.Fatalf("unknown command")
	}
	return nil
}

func (f *fixture) ack(c *script.Command) string {
	member := c.Arg(0)
	var acks []Acknowledgement
	for i := 1; i < c.NArg(); i += 2 {
		o := parseOffsets(c, c.Arg(i))
		a := Acknowledgement{First: o.First, Last: o.End - 1}
		for _, letter := range c.Arg(i + 1) {
			a.Types = append(a.Types, int8(strings.IndexRune("garjn", letter)))
		}
		acks = append(acks, a)
	}
	if !WellFormed(acks, true) {
		return "malformed"
	}
	if _, result := f.p.Acknowledge(f.now, member, acks); result.Code != kafka.None {
		return fmt.Sprint(result.Code, ": ", result.Message)
	}
	return "ok"
}

func parseOffsets(c *script.Command, text string) (o Offsets) {
	if _, err := fmt.Sscanf(text, "%d-%d", &o.First, &o.End); err != nil {
		c.Fatalf("%q: %v", text, err)
	}
	o.End++
	return o
}

func TestBackoffDoesNotOverflow(t *testing.T) {
	c := Config{Backoff: time.Hour, BackoffMax: math.MaxInt64, BackoffMultiplier: 1000}
	if got := c.delay(25); got != c.BackoffMax {
		t.Errorf("delay is %v, want the maximum", got)
	}
}

func TestDeliveryDoesNotAllocate(t *testing.T) {
	p, f := newFixture().p, Fetch{Holder: &Holder{Member: "a"}, RecordsMax: 100}
	var acquired []Range
	allocations := testing.AllocsPerRun(100, func() {
		wanted, _ := p.Next(f.RecordsMax)
		acquired = p.Acquire(acquired, 0, f, wanted.First, []Batch{{Offsets: wanted.Offsets}})
		p.Acknowledge(0, "a", []Acknowledgement{{wanted.First, wanted.End - 1, []int8{Accept}}})
		p.BeginWrite()
		p.EndWrite()
	})
	if allocations > 0 || p.start != 101*100 {
		t.Errorf("%v allocations per delivery, start offset %d", allocations, p.start)
	}
}
