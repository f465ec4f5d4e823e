package player

import (
	"errors"
	"strconv"
	"time"

	"odradek/lab/player/stage"
	"odradek/lab/scenario"
)

// Named is a measure that the scenario defines with as=.
type Named struct {
	Name string `json:"name"`
	// Mean is that of the measure's values in the run: a number, milliseconds, or the share of the
	// times that a condition held. It is nil if a value was unknown, for the reason in Unknown.
	Mean    *float64 `json:"mean"`
	Unknown string   `json:"unknown,omitempty"`
	// AtLeast is set for a latency or a stall that was shown while records were pending.
	AtLeast bool `json:"at_least,omitempty"`
}

// reading is one value of a named measure.
type reading struct {
	number  float64
	atLeast bool
	err     error
}

var errNoValue = errors.New("its value is none")

// measure records the value of a statement with as=, or the reason why it is unknown.
func (r *run) measure(s *scenario.Statement, kind scenario.Kind, value scenario.Value, err error) {
	if err == nil && len(value) == 0 {
		err = errNoValue
	}
	name := s.Get("as")
	one := reading{err: err}
	text := value.String()
	if err == nil {
		one.number = numberOf(kind, value[0])
	} else {
		text = "unknown (" + err.Error() + ")"
	}
	if s.Name == "show" && kind == scenario.Time {
		one.atLeast = r.clients.Measures().Pending > 0
	}
	r.readings[name] = append(r.readings[name], one)
	r.stage.Narrate(stage.KindShow, "measure", name+" = "+text)
}

// numberOf converts the canonical text of a value, which cannot fail.
func numberOf(kind scenario.Kind, text string) float64 {
	switch {
	case kind == scenario.Time:
		d, _ := time.ParseDuration(text)
		return float64(d) / float64(time.Millisecond)
	case kind == scenario.Number:
		n, _ := strconv.ParseFloat(text, 64)
		return n
	case text == "true":
		return 1
	}
	return 0
}

// named returns the scenario's own measures.
func (r *run) named() []Named {
	all := []Named{}
	for _, m := range r.file.Scope.Measures {
		all = append(all, summarize(m.Name, r.readings[m.Name]))
	}
	return all
}

func summarize(name string, readings []reading) Named {
	if len(readings) == 0 {
		return Named{Name: name, Unknown: "the run did not reach its line"}
	}
	sum := 0.0
	atLeast := false
	for _, one := range readings {
		if one.err != nil {
			return Named{Name: name, Unknown: one.err.Error()}
		}
		sum += one.number
		atLeast = atLeast || one.atLeast
	}
	return Named{Name: name, Mean: new(sum / float64(len(readings))), AtLeast: atLeast}
}
