package simtest

import (
	"fmt"
	"slices"
	"strings"
)

// stacksMax limits the goroutines in a diagnosis.
const stacksMax = 3

const needsSeeded = "It needs the seeded runtime: replace `go test` with `" + seededCommand + "`."

// stuckTimeCauses lists what stops virtual time. One that can result from another comes after it: a
// mutex may be held by a goroutine in a system call, for example.
var stuckTimeCauses = []struct {
	matches      func(goroutine) bool
	text, remedy string
}{
	{
		func(g goroutine) bool { return g.is("IO wait", "syscall") },
		"a goroutine is waiting for the real network or a system call",
		"Give each Kafka client the dialer of its Instance or Cluster, and replace other servers " +
			"with fakes in memory.",
	},
	{
		func(g goroutine) bool { return g.is("running", "runnable", "preempted") },
		"a goroutine is in a busy loop",
		"Make the loop wait or sleep, and return when its context is cancelled. For a long " +
			"computation, raise Config.Watchdog.",
	},
	{
		func(g goroutine) bool { return g.is("chan ", "select", "sync.WaitGroup") },
		"a goroutine is waiting for a channel, context or WaitGroup from outside the synctest bubble",
		"Create it inside the test function, and use Cluster.Context instead of t.Context.",
	},
	{
		locksIn("github.com/twmb/franz-go/pkg/kgo"),
		"franz-go is waiting for a mutex",
		"Run `go test -tags synctests`, with which franz-go uses channels instead. A version " +
			"before v1.21 lacks that tag: replace `go test` with `" + seededCommand + "`.",
	},
	{
		locksIn("github.com/IBM/sarama", "github.com/Shopify/sarama"),
		"sarama is waiting for a mutex",
		needsSeeded,
	},
	{
		locksIn("github.com/segmentio/kafka-go"),
		"kafka-go is waiting for a mutex",
		needsSeeded,
	},
	{
		locksIn(""),
		"a goroutine is waiting for a mutex",
		"Unless this is a deadlock, the holder is sleeping or waiting for a broker. Unlock before " +
			"that, or replace `go test` with `" + seededCommand + "`, which lets time advance.",
	},
	{
		func(g goroutine) bool { return g.is("semacquire") },
		"a goroutine is waiting for a file or a socket that is in use outside the synctest bubble",
		"Replace it with a fake in memory.",
	},
}

func locksIn(packages ...string) func(goroutine) bool {
	return func(g goroutine) bool {
		return g.is("sync.Mutex", "sync.RWMutex") && hasPrefix(g.locker(), packages...)
	}
}

// diagnoseStuckTime returns the reason why a bubble's goroutines stop virtual time. It returns nil
// if they are only waiting for the simulator or the garbage collector.
func diagnoseStuckTime(members []goroutine) error {
	simulates := func(g goroutine) bool { return g.calls("odradek/sim.(*World).") }
	if slices.ContainsFunc(members, simulates) {
		return nil
	}
	for _, cause := range stuckTimeCauses {
		var stacks []string
		for _, g := range members {
			if cause.matches(g) && len(stacks) < stacksMax {
				stacks = append(stacks, fmt.Sprintf("goroutine %s [%s]:\n%s", g.id, g.state, g.top()))
			}
		}
		if stacks != nil {
			return fmt.Errorf("virtual time is stuck: %s\n%s\n%s", cause.text, cause.remedy,
				strings.Join(stacks, "\n"))
		}
	}
	return nil
}
