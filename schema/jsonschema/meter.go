package jsonschema

import (
	"errors"
	"fmt"
	"time"

	"odradek/schema"
)

const (
	// depthMax bounds this package's recursions, and thus their stacks.
	depthMax = 10_000
	// heapBytesMax leaves a quarter of the limit for the stack and for short-lived values.
	heapBytesMax = schema.ParsedBytesMax / 4 * 3
	// entryBytes is an upper estimate for a map entry of up to three words, with its unused space.
	entryBytes = 64
	// mapBytes is the size of a map with one such entry.
	mapBytes = 288
)

var (
	errTooCostly = errors.New("the work exceeds its limit: the schema applies too many " +
		"subschemas or patterns to the same values; simplify its allOf, anyOf and oneOf")
	errTooLarge = fmt.Errorf("the JSON needs more than %d MiB of memory; split it", heapBytesMax>>20)
)

// meter bounds one parse, validation or check, which can otherwise take exponential time. A step is
// about the work of applying one subschema to one value. At a limit it panics with an abort.
type meter struct {
	steps        int // remaining
	bytes        int // in use
	depth        int
	backtracking time.Duration // used
}

type abort struct{ error }

func abortf(format string, args ...any) { panic(abort{fmt.Errorf(format, args...)}) }

func (m *meter) charge(steps int) {
	m.steps -= steps
	if m.steps < 0 {
		panic(abort{errTooCostly})
	}
}

// hold accounts for memory that stays in use until release, or until the work ends.
func (m *meter) hold(bytes int) {
	m.bytes += bytes
	if m.bytes > heapBytesMax {
		panic(abort{errTooLarge})
	}
}

func (m *meter) release(bytes int) { m.bytes -= bytes }

func (m *meter) descend() {
	m.depth++
	if m.depth > depthMax {
		panic(abort{errTooCostly})
	}
}

func (m *meter) ascend() { m.depth-- }

// textBytes returns the memory of a string's bytes, which the allocator rounds up.
func textBytes(text string) int { return 8 + len(text) + len(text)/4 }

// catch returns the error with which f aborts, if any.
func catch(f func()) (err error) {
	defer func() {
		if r := recover(); r != nil {
			aborted, ok := r.(abort)
			if !ok {
				panic(r)
			}
			err = aborted.error
		}
	}()
	f()
	return nil
}

// catchTimed is like catch. It retries a pattern's timeout once, because the process may have been
// paused.
func catchTimed(f func()) error {
	if err := catch(f); !errors.Is(err, errBacktracking) {
		return err
	}
	return catch(f)
}
