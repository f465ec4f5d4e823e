package avro

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/schema"
)

var errNesting = fmt.Errorf("nested more than %d levels deep", schema.NestingMax)

// pathError is an error in a part of a schema or of a value.
type pathError struct {
	steps []string // innermost first
	cause error
}

func (e *pathError) Error() string {
	steps := slices.Clone(e.steps)
	slices.Reverse(steps)
	return joinPath(steps) + ": " + e.cause.Error()
}

func (e *pathError) Unwrap() error { return e.cause }

// at prepends a step, such as ".name" or "[2]", to the path of err.
func at(step string, err error) error {
	e, ok := errors.AsType[*pathError](err)
	if !ok {
		e = &pathError{cause: err}
	}
	e.steps = append(e.steps, step)
	return e
}

func atIndex(i int, err error) error { return at(fmt.Sprintf("[%d]", i), err) }

func atKey(key string, err error) error { return at(fmt.Sprintf("[%.40q]", key), err) }

// rootStep returns the first step of a path in the schema.
func (s *Schema) rootStep() string { return cmp.Or(s.root.ShortName(), string(s.root.Kind)) }

// itemsStep returns the step from an array or a map to the type of its items.
func itemsStep(k Kind) string {
	if k == Map {
		return "{}"
	}
	return "[]"
}

// joinPath omits the middle of a long path.
func joinPath(steps []string) string {
	const end = 10
	if len(steps) > 2*end {
		steps = slices.Concat(steps[:end], []string{".(...)"}, steps[len(steps)-end:])
	}
	return strings.TrimPrefix(strings.Join(steps, ""), ".")
}

// list joins the first few of n names.
func list(n int, name func(int) string) string {
	var names []string
	for i := range min(n, 10) {
		names = append(names, name(i))
	}
	if n > len(names) {
		names = append(names, fmt.Sprintf("and %d more", n-len(names)))
	}
	return strings.Join(names, ", ")
}
