package scenario

import (
	"strconv"
	"strings"
	"time"
)

// Kind is the kind of a condition's value. It determines the operators.
type Kind int

// The kinds of values.
const (
	Number   Kind = iota + 1 // compared with == != < <= > >=
	Time                     // a duration, compared like a number
	Word                     // compared with == !=
	Sequence                 // compared in order with == !=, or with contains and lacks
	Set                      // like Sequence, in any order
	Truth                    // stands alone, or follows "not"
)

// Value is what a condition finds or expects: the elements of a Sequence or a Set, or else one
// element. The empty value is written "none".
type Value []string

// NumberValue returns a value of kind Number.
func NumberValue[N ~int | ~int16 | ~int32 | ~int64](n N) Value {
	return Value{strconv.FormatInt(int64(n), 10)}
}

// TimeValue returns a value of kind Time.
func TimeValue(d time.Duration) Value { return Value{d.String()} }

// TruthValue returns a value of kind Truth.
func TruthValue(b bool) Value { return Value{strconv.FormatBool(b)} }

// String returns the value as a file would have it. A long list loses its middle.
func (v Value) String() string {
	const edge = 15
	if len(v) == 0 {
		return "none"
	}
	if len(v) > 3*edge {
		omitted := strconv.Itoa(len(v) - 2*edge)
		return v[:edge].String() + " ... (" + omitted + " more) ... " + v[len(v)-edge:].String()
	}
	words := make([]string, len(v))
	for i, element := range v {
		words[i] = Quote(element)
	}
	return strings.Join(words, " ")
}

// Quote returns text as one argument of a statement.
func Quote(text string) string {
	quoted := strconv.Quote(text)
	hasEscapes := len(quoted) != len(text)+2
	if text == "" || text == "none" || hasEscapes || strings.ContainsAny(text, " #$=,'“”‘’") {
		return quoted
	}
	return text
}
