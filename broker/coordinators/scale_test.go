package coordinators

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/budget"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// slowCounter is a counter with the optional interfaces. Each request takes a whole time slice.
type slowCounter struct {
	*counter
	pace    func(int)
	handled []string
}

func (s *slowCounter) UseBudget(a *budget.Account) { a.Add(100) }

func (s *slowCounter) KeyOf(q kmsg.Request) string { return q.(*counterRequest).name }

func (s *slowCounter) UnitOf(r coordinator.Record) (string, bool) {
	return r.(count).name[:1], false
}

func (s *slowCounter) Handle(m coordinator.Moment, requests []coordinator.Request) (
	coordinator.Decision, int) {
	s.pace(task.SliceWork)
	q := requests[0].Body.(*counterRequest)
	s.handled = append(s.handled, fmt.Sprint(q.name, q.by))
	return s.counter.Handle(m, requests[:1])
}

func newSlowWorld(t *testing.T) (*world, *slowCounter) {
	w, machine := newWorld(t), &slowCounter{}
	w.coordinator = Begin(w.env, &w.batches, Options{Log: leaderLog{w.log, w.term},
		WriteTimeout: time.Minute, Budget: &budget.Budget{}, BudgetKind: budget.Groups,
		NewMachine: func(c *Coordinator) coordinator.Machine {
			*machine = slowCounter{counter: newCounter(c.Fits), pace: c.Pace}
			return machine
		}})
	w.settle()
	return w, machine
}

func TestBusyKeyDoesNotDelayOthers(t *testing.T) {
	w, machine := newSlowWorld(t)
	for i := range 5 {
		w.submit(&counterRequest{verb: "read", name: "busy", by: i})
	}
	w.submit(&counterRequest{verb: "read", name: "other"})
	w.settle()
	got := strings.Join(machine.handled, " ")
	if got != "busy0 other0 busy1 busy2 busy3 busy4" || len(w.waiting) > 0 {
		t.Errorf("handled %s; %d requests have no response", got, len(w.waiting))
	}
}

// A caller reuses its request after the response, so the machine must have finished reading it.
func TestEndDuringDecision(t *testing.T) {
	w, _ := newSlowWorld(t)
	shared := w.coordinator.Budget
	w.submit(&counterRequest{verb: "add", name: "a", by: 1})
	w.loop.Turn(w.loop.Now())
	if shared.Used(budget.Groups) != 100 {
		t.Error("the machine's account is not part of the budget")
	}
	w.end(false)
	if len(w.waiting) != 1 {
		t.Error("the request failed while the machine was reading it")
	}
	w.settle()
	if len(w.waiting) != 0 || len(w.log.batches) != 0 || shared.Used(budget.Groups) != 0 {
		t.Errorf("%d requests, %d batches and %d bytes are left", len(w.waiting), len(w.log.batches),
			shared.Used(budget.Groups))
	}
}

func TestOversizedDecision(t *testing.T) {
	for _, c := range []struct {
		names   string
		padding int
		fits    bool
		batches []int
	}{
		{"a b c d e", 400, true, []int{2, 2, 1}},
		{"a b1 b2 c", 400, true, []int{1, 2, 1}},
		{"a b1 b2 b3 b4 c", 400, true, []int{1, 4, 1}},
		{"a b1 b2", 9000, false, []int{1, 2}},
	} {
		w, _ := newSlowWorld(t)
		var d coordinator.Decision
		for name := range strings.FieldsSeq(c.names) {
			d.Write(count{name: name, padding: strings.Repeat("x", c.padding)})
		}
		var fits bool
		decide := func(coordinator.Machine, coordinator.Moment) coordinator.Decision {
			fits = w.coordinator.Fits(d.Records...)
			return d
		}
		var code kafka.ErrorCode
		w.loop.Spawn("ask", func(t *task.Task) { code = w.coordinator.Execute(t, decide) })
		w.settle()
		var batches []int
		for _, b := range w.log.batches {
			batches = append(batches, len(w.log.countsOf(b)))
			if len(b) > w.log.BatchBytesMax() {
				t.Errorf("%s: a batch has %d bytes", c.names, len(b))
			}
		}
		if code != kafka.None || fits != c.fits || !slices.Equal(batches, c.batches) {
			t.Errorf("%+v: %v, fits %v, batches of %v records", c, code, fits, batches)
		}
	}
}

func TestBatchLimitStopsOnlyRequests(t *testing.T) {
	atomic := newWorld(t)
	atomic.play("begin")
	divided, _ := newSlowWorld(t)
	for _, w := range []*world{atomic, divided} {
		w.play("add a 1")
		w.log.bytesMax = 1
		w.play("add a 1")
		w.play("pass 11s")
		if len(w.log.batches) != 2 || w.log.latest["a"] != 0 {
			t.Errorf("want a rejected request and an expired count:\n%s", &w.transcript)
		}
	}
}

// Each request takes seconds, and the queue never empties.
func TestTimeoutsUnderBacklog(t *testing.T) {
	w, machine := newSlowWorld(t)
	w.submit(&counterRequest{verb: "add", name: "dead", by: 1})
	w.submit(&counterRequest{verb: "add", name: "live", by: 1})
	w.settle()
	for range 20 {
		w.submit(&counterRequest{verb: "read", name: "live"})
	}
	w.submit(&counterRequest{verb: "add", name: "live", by: 1})
	total := func(name string) int {
		entry, _ := machine.counts.Get(name)
		return entry.total
	}
	renewed := false
	for range 200 {
		w.loop.Turn(w.loop.Now().Plus(time.Second))
		w.submit(&counterRequest{verb: "read", name: "live"})
		renewed = renewed || total("live") == 2
	}
	if !renewed {
		t.Error("a count expired while its renewal was queued")
	}
	if total("dead") != 0 {
		t.Error("the queue keeps an idle count from expiring")
	}
}

func TestStartDoesNotWaitForOtherClients(t *testing.T) {
	w, machine := newSlowWorld(t)
	var read int
	var response kmsg.Response
	w.loop.Spawn("start", func(t *task.Task) {
		await := w.coordinator.Start(t, coordinator.Client{}, &counterRequest{verb: "meet", name: "a"})
		read = len(machine.handled)
		response, _ = await(t)
	})
	w.settle()
	if read != 1 || response != nil {
		t.Fatalf("Start returned after %d requests, and the response is %v", read, response)
	}
	w.submit(&counterRequest{verb: "meet", name: "a"})
	w.settle()
	w.log.flushOne()
	w.settle()
	if response == nil {
		t.Error("the deferred response is lost")
	}
}
