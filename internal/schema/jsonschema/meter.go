package jsonschema

import (
	"errors"
	"runtime"
	"time"

	library "github.com/santhosh-tekuri/jsonschema/v6"
)

const (
	framesMax = 100_000 // of the library
	depthMax  = 2000    // of this package's recursions
	// backtrackingMax bounds the time of one validation in patterns that RE2 cannot run.
	backtrackingMax = time.Second
)

var (
	errTooCostly = errors.New("validation exceeds its limit: the schema applies too many " +
		"subschemas or patterns to the same values; simplify its allOf, anyOf and oneOf")
	errBacktracking = errors.New("validation exceeds its time limit in the pattern")
)

// meter bounds one validation, which can otherwise take exponential time. A step is about the work
// of applying one subschema to one value. The library cannot be cancelled, so the meter panics with
// an abort.
type meter struct {
	steps        int // remaining
	visits       int
	depth        int
	backtracking time.Duration // used
}

type abort struct{ error }

func (m *meter) charge(steps int) {
	if m.steps -= steps; m.steps < 0 {
		panic(abort{errTooCostly})
	}
}

func (m *meter) descend() (ascend func()) {
	if m.depth++; m.depth > depthMax {
		panic(abort{errTooCostly})
	}
	return func() { m.depth-- }
}

// attach replaces the format of n with a charge. The library checks type, const and enum before the
// format, so their cost is charged to the parent.
func (m *meter) attach(n node, edges []edge) {
	fixed, each := 1+(len(n.Required)+len(n.Dependencies)+len(n.DependentRequired))/8, 1
	var properties map[string]int
	for _, e := range edges {
		switch cost := entryCost(e.to); {
		case e.inPlace:
			fixed += cost
		case e.keyword == "properties" && cost > 1:
			if properties == nil {
				properties = map[string]int{}
			}
			properties[e.key] = cost
		default:
			each = max(each, cost)
		}
	}
	n.Format = &library.Format{Validate: func(v any) error {
		steps := fixed
		switch v := v.(type) {
		case string:
			steps += len(v) / 256
		case []any:
			if steps += each * len(v); n.UniqueItems {
				steps += sizeOf(v)
			}
		case map[string]any:
			if steps += each * len(v); properties != nil {
				for name := range v {
					steps += properties[name]
				}
			}
		}
		m.charge(steps)
		// Dynamic references can build chains that graph.height does not see.
		if m.visits++; m.visits%8192 == 0 && runtime.Callers(framesMax, make([]uintptr, 1)) > 0 {
			panic(abort{errTooCostly})
		}
		return nil
	}}
}

// entryCost returns the steps of checking the type, const and enum of n.
func entryCost(n node) int {
	values, _ := valuesOf(n)
	cost := 64
	for _, v := range values {
		if _, ok := v.(string); ok {
			cost++
		} else {
			cost += 32 * sizeOf(v)
		}
	}
	return cost / 64
}

// valuesOf returns the const or else the enum of n, and whether it has one.
func valuesOf(n node) ([]any, bool) {
	switch {
	case n.Const != nil:
		return []any{*n.Const}, true
	case n.Enum != nil:
		return n.Enum.Values, true
	}
	return nil, false
}

// sizeOf returns the steps of comparing a value.
func sizeOf(v any) int {
	size := 1
	switch v := v.(type) {
	case string:
		size += len(v) / 256
	case []any:
		for _, item := range v {
			size += sizeOf(item)
		}
	case map[string]any:
		for _, member := range v {
			size += sizeOf(member)
		}
	}
	return size
}

// metered runs f, which uses g's nodes or patterns, and returns the remaining steps.
func (g *graph) metered(steps int, f func()) (remaining int, err error) {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	for range 2 { // a timeout is retried, because the process may have been paused
		g.meter = meter{steps: steps}
		if err = catch(f); !errors.Is(err, errBacktracking) {
			break
		}
	}
	return g.meter.steps, err
}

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
