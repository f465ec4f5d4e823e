package coordinators

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/coordinator"
	"odradek/core/task"
	"odradek/dev/testkit/script"
)

// TestScripts runs the scripts in testdata. A command is either a list of requests to the counter
// that arrive in one loop iteration, separated by |, or one of:
//
//	begin, end              this broker gains or loses leadership of the partition
//	lose                    like end, but the unflushed records are discarded
//	flush, flush-one        all batches, or only the next one, become durable
//	full, room              appends fail with a storage error, or succeed again
//	congested, flowing      appends block, or resume
//	unreadable, readable    reads of the log fail, or succeed again
//	pass DURATION           the clock advances
//	forget                  a background job deletes all counts, one per step
func TestScripts(t *testing.T) {
	format := script.Format{
		Prefixes: []string{"log:", "answer:", "loaded:", "forget:", "coordinator "}}
	script.Run(t, "testdata/*.txt", format, func(t *testing.T, commands script.Commands) {
		w := newWorld(t)
		for c := range commands {
			w.execute(c)
			c.Printf("%s", &w.transcript)
			w.transcript.Reset()
		}
	})
}

// deleteAll starts a background job that deletes all counts once the coordinator is loaded.
func (w *world) deleteAll() {
	c := w.coordinator
	if c == nil {
		return
	}
	w.loop.Spawn("forget", func(t *task.Task) {
		if !c.AwaitLoaded(t) {
			w.printf("forget: it has ended")
			return
		}
		w.printf("forget: %v", c.Execute(t, func(machine coordinator.Machine, m coordinator.Moment,
		) coordinator.Decision {
			return machine.(*counter).deleteOne(m)
		}))
	})
}

// play executes one script command.
func (w *world) play(line string) { w.execute(script.Parse(w.t, line)) }

func (w *world) execute(c *script.Command) {
	switch c.Name {
	case "begin":
		w.begin()
	case "end", "lose":
		w.end(c.Name == "lose")
	case "flush":
		w.log.flush(w.log.LogEndOffset())
	case "flush-one":
		w.log.flushOne()
	case "full", "room":
		w.log.full = c.Name == "full"
	case "congested":
		w.log.congested = true
	case "flowing":
		w.log.congested = false
		w.log.capacity.Broadcast()
	case "unreadable", "readable":
		w.log.unreadable = c.Name == "unreadable"
	case "pass":
		w.pass(c.Duration(0))
	case "forget":
		w.deleteAll()
	default:
		line := c.Name + " " + strings.Join(c.Rest(), " ")
		for _, request := range strings.Split(line, " | ") {
			q := &counterRequest{}
			// Omitted fields keep their zero values.
			_, _ = fmt.Sscan(request, &q.verb, &q.name, &q.by, &q.bytes)
			w.submit(q)
		}
	}
	w.settle()
}
