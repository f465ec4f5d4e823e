package sharepartition

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	"odradek/core/assert/golden"
	"odradek/core/kafka"
)

// TestScripts runs one command per line, and writes its result after "=>". Offset ranges are
// inclusive, times are in seconds, and acknowledgement types are letters of "garjn": gap, accept,
// release, reject and renew.
func TestScripts(t *testing.T) {
	golden.Scripts(t, "testdata/*.txt", func(t *testing.T, script string) string {
		f, lines := newFixture(), strings.Split(script, "\n")
		for i, line := range lines {
			line, _, _ = strings.Cut(line, " => ")
			if words := strings.Fields(line); len(words) > 0 && words[0] != "#" {
				if result := f.run(t, words[0], words[1:]); result != nil {
					line += fmt.Sprint(" => ", result)
				}
			}
			lines[i] = line
		}
		return strings.Join(lines, "\n")
	})
}

func (f *fixture) run(t *testing.T, command string, args []string) any {
	var n int64 // the last argument, if it is a number
	if len(args) > 0 {
		n, _ = strconv.ParseInt(args[len(args)-1], 10, 64)
	}
	switch command {
	case "limit":
		f.config.DeliveryLimit = int16(n)
	case "locks":
		f.config.LocksMax = n
	case "ranges":
		f.config.RangesMax = n
	case "backoff":
		f.config.Backoff = time.Duration(n) * time.Second
	case "dead-letters":
		f.config.DeadLetters = true
	case "no-renew":
		f.config.Renew = false
	case "log-start":
		f.logStart = kafka.Offset(n)
	case "append", "append-aborted":
		for _, arg := range args {
			f.log = append(f.log, Batch{parseOffsets(t, arg), command != "append"})
		}
	case "fetch", "fetch-strict":
		return f.fetch(Fetch{&Holder{Member: args[0]}, n, command != "fetch", 20})
	case "ack":
		return f.ack(t, args[0], args[1:])
	case "close":
		return f.p.EndSession(f.now, &Holder{Member: args[0]}, false)
	case "store":
		w := f.p.BeginWrite()
		f.apply(*w)
		f.p.EndWrite()
		return fmt.Sprintf("start %d, %d finished %v", w.Start, w.Finished, w.Ranges)
	case "archive":
		due := f.p.DeadLetters(n)
		f.p.Archive(due)
		return due
	case "wait":
		f.now = f.now.Plus(time.Duration(n) * time.Second)
		f.p.Expire(f.now)
		return f.describe()
	case "reload":
		f.reload()
		return f.describe()
	default:
		t.Fatalf("unknown command %q", command)
	}
	return nil
}

func (f *fixture) ack(t *testing.T, member string, args []string) string {
	var acks []Acknowledgement
	for ; len(args) > 0; args = args[2:] {
		o := parseOffsets(t, args[0])
		a := Acknowledgement{First: o.First, Last: o.End - 1}
		for _, letter := range args[1] {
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

func parseOffsets(t *testing.T, text string) (o Offsets) {
	if _, err := fmt.Sscanf(text, "%d-%d", &o.First, &o.End); err != nil {
		t.Fatalf("%q: %v", text, err)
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
