package jsonschema

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	library "github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// The limits of one validation, in a meter's steps.
const (
	stepsMin     = 1_000_000
	stepsPerByte = 16
	// explainSteps is lower, because each step can then allocate an error with its path.
	explainSteps = 200_000
)

// validate checks a document whose text has the given size.
func (g *graph) validate(document any, size int) error {
	var result error
	_, err := g.metered(stepsMin+stepsPerByte*size, func() { result = g.negated.Validate(document) })
	if err != nil || result != nil {
		return err
	}
	_, _ = g.metered(explainSteps, func() { result = g.root.Validate(document) })
	if cause, ok := errors.AsType[*library.ValidationError](result); ok {
		return errors.New(explain(cause))
	}
	return errors.New("$: the document does not match the schema, and is too large to locate why")
}

// explain returns the first few causes of a failure, deepest first: of the alternatives of an
// anyOf, the one that was meant usually fails deepest.
func explain(failure *library.ValidationError) string {
	const causesMax = 3
	type cause struct {
		depth int
		text  string
	}
	var causes []cause
	var visit func(e *library.ValidationError)
	visit = func(e *library.ValidationError) {
		if _, name := e.ErrorKind.(*kind.PropertyNames); name || len(e.Causes) == 0 {
			causes = append(causes, cause{len(e.InstanceLocation), describe(e)})
			slices.SortFunc(causes, func(a, b cause) int {
				return cmp.Or(b.depth-a.depth, strings.Compare(a.text, b.text))
			})
			causes = slices.Compact(causes)
			causes = causes[:min(len(causes), causesMax)]
			return
		}
		for _, inner := range e.Causes {
			visit(inner)
		}
	}
	visit(failure)
	var texts []string
	for _, c := range causes {
		texts = append(texts, c.text)
	}
	return strings.Join(texts, "; ")
}

// describe returns the path and the message of one cause.
func describe(e *library.ValidationError) string {
	var message string
	switch k := e.ErrorKind.(type) {
	case *kind.PropertyNames: // the library overwrites its location later
		return fmt.Sprintf("the key %.100q does not match %.500s", k.Property, shorten(e.SchemaURL))
	case *kind.AdditionalProperties:
		message = fmt.Sprintf("the property %.100q is not declared, and additionalProperties is false",
			slices.Min(k.Properties))
	case *kind.FalseSchema:
		message = "the schema allows no value here"
	case *kind.Pattern:
		message = fmt.Sprintf("%.100q does not match the pattern %.200q", k.Got, k.Want)
	case *kind.Enum:
		message = "the value must be one of " + show(k.Want[:min(len(k.Want), 100)])
	default:
		message = strings.TrimPrefix((&library.ValidationError{ErrorKind: k}).Error(), "at '': ")
	}
	return fmt.Sprintf("%s: %.400s", pathOf(e.InstanceLocation), shorten(message))
}
