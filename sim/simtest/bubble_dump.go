package simtest

import (
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// stackLinesMax limits a stack in a message. Each frame has two lines.
const stackLinesMax = 32

// goroutine is an entry of a goroutine dump.
type goroutine struct {
	id string
	// state is "running" or "chan receive (durable)", for example.
	state string
	// bubble is empty outside a bubble.
	bubble string
	stack  []string
}

var goroutineHeader = regexp.MustCompile(
	`^goroutine (\d+) .*?\[([^,\]]+)(?:.*, synctest bubble (\d+))?`)

// goroutineID identifies the calling goroutine for goroutineStack.
func goroutineID() string { return currentGoroutine().id }

// goroutineStack returns the top of a goroutine's stack, or "" if it has exited.
func goroutineStack(id string) string {
	for _, g := range dumpGoroutines(true) {
		if g.id == id {
			return g.top()
		}
	}
	return ""
}

func currentGoroutine() goroutine { return dumpGoroutines(false)[0] }

// dumpGoroutines returns the calling goroutine, and optionally all others.
func dumpGoroutines(all bool) []goroutine {
	for size := 16 << 10; ; size *= 8 {
		buffer := make([]byte, size)
		if n := runtime.Stack(buffer, all); n < size {
			return parseDump(string(buffer[:n]))
		}
	}
}

func parseDump(text string) (all []goroutine) {
	for entry := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		lines := strings.Split(entry, "\n")
		if m := goroutineHeader.FindStringSubmatch(lines[0]); m != nil {
			all = append(all, goroutine{id: m[1], state: m[2], bubble: m[3], stack: lines[1:]})
		}
	}
	return all
}

func (g goroutine) top() string {
	return "\t" + strings.Join(g.stack[:min(len(g.stack), stackLinesMax)], "\n\t")
}

// is reports whether the goroutine stops virtual time, in a state with one of the prefixes.
func (g goroutine) is(states ...string) bool {
	return !strings.Contains(g.state, "(durable)") && hasPrefix(g.state, states...)
}

// calls reports whether a function on the stack has the prefix.
func (g goroutine) calls(prefix string) bool {
	return slices.ContainsFunc(g.stack, func(line string) bool { return hasPrefix(line, prefix) })
}

// locker returns the function that has called package sync.
func (g goroutine) locker() string {
	for _, line := range g.stack {
		if !hasPrefix(line, "\t", "runtime.", "sync.", "internal/") {
			return line
		}
	}
	return ""
}

func hasPrefix(text string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(text, p) })
}
