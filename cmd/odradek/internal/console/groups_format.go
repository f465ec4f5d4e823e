package console

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/client/admin/lag"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/base/units"
)

// atLeast is the prefix for a displayed value that is only a lower bound.
const atLeast = "≥ "

// figures holds a lag and its age, formatted for display.
type figures struct {
	Lag, Age string
	// Records and Millis are the samples for the charts, or -1 for a gap.
	Records, Millis int64
}

func newFigures(total lag.Total, now time.Time) figures {
	f := figures{Lag: web.Unknown, Age: web.Unknown, Records: -1, Millis: -1}
	switch {
	case total.Lag >= 0 && total.Err == nil:
		f.Lag, f.Records = units.Count(total.Lag), total.Lag
	case total.Lag > 0:
		f.Lag = atLeast + units.Count(total.Lag)
	}
	age := max(0, now.Sub(total.Oldest)) // a producer's clock can be ahead
	if age > time.Second {
		// Drop the fraction, which the text and the chart would round differently.
		age = age.Truncate(time.Second)
	}
	switch {
	case f.Records == 0:
		f.Age, f.Millis = units.Duration(0), 0
	case total.Oldest.IsZero():
	case total.AgeErr == nil:
		f.Age, f.Millis = units.Duration(age), age.Milliseconds()
	default:
		f.Age = atLeast + units.Duration(age)
		if total.Err == nil {
			f.Millis = age.Milliseconds()
		}
	}
	return f
}

// caveats explains the values of a measurement that are unknown or lower bounds.
type caveats struct {
	Warning error
	// Note explains a value that is missing because of ACLs or a load limit, rather than a failure.
	Note string
}

func caveatsOf(m *lag.Measurement) (c caveats) {
	var lagErr, ageErr error
	for _, g := range m.Groups {
		lagErr = cmp.Or(lagErr, web.Wrap("group "+web.Shorten(100, g.Name), g.Err))
		for _, p := range g.Partitions {
			switch lagErr = cmp.Or(lagErr, p.Err); {
			case errors.Is(p.AgeErr, kerr.TopicAuthorizationFailed):
				c.Note = "The age of a record requires the Read permission on topic " + p.Topic + "."
			case errors.Is(p.AgeErr, lag.ErrAgeSkipped):
				c.Note = cmp.Or(c.Note, "To limit the load on the brokers, only the partitions with "+
					"the highest lag have an age. Search to measure others.")
			default:
				ageErr = cmp.Or(ageErr, p.AgeErr)
			}
		}
	}
	c.Warning = cmp.Or(withVerb("measure the lag of", lagErr),
		withVerb("determine the age of", ageErr))
	return c
}

// withVerb prepends verb to the operation of an admin.Error that names only an object, such as
// "broker 2". It returns other errors unchanged.
func withVerb(verb string, err error) error {
	if failed, ok := errors.AsType[*admin.Error](err); ok {
		return web.Wrap(verb+" "+failed.Op, failed.Err)
	}
	return err
}

// groupTone returns the CSS class for a group state.
func groupTone(state string) string {
	switch state {
	case "Stable":
		return "good"
	case "Empty", "Dead", "":
		return ""
	}
	return "warn"
}

// typeName returns the group type to display. A classic group whose members are not consumers is
// labelled Connect or Other, depending on its protocol.
func typeName(groupType, protocol string) string {
	switch {
	case groupType != "Classic" && groupType != "":
		return groupType
	case admin.IsConnect(protocol):
		return "Connect"
	case protocol == "" || protocol == "consumer":
		return "Classic"
	}
	return "Other"
}

func recordURL(topic string, partition int32, offset int64) string {
	return fmt.Sprintf("%s?partition=%d&offset=%d", web.Path("topics", topic), partition, offset)
}

// preview returns the start of a key or value, in hex unless it is text.
func preview(data []byte) string {
	const characters = 120
	text := web.Shorten(characters, string(data[:min(len(data), characters*utf8.UTFMax+1)]))
	isBinary := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	if utf8.ValidString(text) && !strings.ContainsFunc(text, isBinary) {
		return text
	}
	return web.Shorten(characters/2, fmt.Sprintf("%#x", data[:min(len(data), characters)]))
}
