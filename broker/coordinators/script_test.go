package coordinators

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/core/coordinator"
	"odradek/core/task"
)

// A script in testdata is a story: blocks parted by blank lines, each one step and, line by line,
// what it came to. Lines beginning # are the storyteller's. A step is requests to the counter
// that come in one turn, parted by |, or what befalls the coordinator:
//
//	begin, end              the partition is led here from now on, or is not
//	lose                    end, and what is not flushed is lost
//	flush, flush-one        all that was written becomes durable, or the next batch alone
//	full, room              the log refuses what is to be appended, and takes it again
//	congested, flowing      appends have to wait, and go on
//	unreadable, readable    the log can't be read, and can
//	pass DURATION           time passes
//	forget                  the broker has the counter forget all counts, one after the other
//
//	go test ./broker/coordinators -run Scripts -rewrite      writes what the steps came to
var rewrite = flag.Bool("rewrite", false, "update the expected output in testdata")

func TestScripts(t *testing.T) {
	paths, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(paths) == 0 {
		t.Fatal(paths, err)
	}
	for _, path := range paths {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txt"), func(t *testing.T) {
			raw, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			w := newWorld(t)
			for i, block := range strings.Split(strings.TrimRight(string(raw), "\n"), "\n\n") {
				if i > 0 {
					w.say("")
				}
				for _, line := range strings.Split(block, "\n") {
					if strings.HasPrefix(line, "#") {
						w.say("%s", line)
						continue
					}
					w.say("%s", line)
					w.play(line)
					break // the rest is what it came to
				}
			}
			if *rewrite {
				if err := os.WriteFile(path, []byte(w.story.String()), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			if diff := cmp.Diff(string(raw), w.story.String()); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// forget is work that the broker itself wants done. It waits until there is a coordinator that can.
func (w *world) forget() {
	c := w.coordinator
	if c == nil {
		return
	}
	w.loop.Spawn("forget", func(t *task.Task) {
		if !c.AwaitLoaded(t) {
			w.say("forget: it has ended")
			return
		}
		w.say("forget: %v", c.Ask(t, func(machine coordinator.Machine, m coordinator.Moment,
		) coordinator.Decision {
			return machine.(*counter).forget(m)
		}))
	})
}

// play plays one step.
func (w *world) play(line string) {
	words := strings.Fields(line)
	switch words[0] {
	case "begin":
		w.begin()
	case "end", "lose":
		w.end(words[0] == "lose")
	case "flush":
		w.log.flush(w.log.LogEndOffset())
	case "flush-one":
		w.log.flushOne()
	case "full", "room":
		w.log.full = words[0] == "full"
	case "congested":
		w.log.congested = true
	case "flowing":
		w.log.congested = false
		w.log.room.Broadcast()
	case "unreadable", "readable":
		w.log.unreadable = words[0] == "unreadable"
	case "pass":
		d, err := time.ParseDuration(words[1])
		if err != nil {
			w.t.Fatal(err)
		}
		w.pass(d)
	case "forget":
		w.forget()
	default:
		for _, request := range strings.Split(line, " | ") {
			q := &ask{}
			// What is left out stays as it is.
			_, _ = fmt.Sscan(request, &q.verb, &q.name, &q.by, &q.bytes)
			w.submit(q)
		}
	}
	w.settle()
}
