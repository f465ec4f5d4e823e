package faultspec

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/kafka"
)

// Kind is what a fault does to its target.
type Kind string

// The kinds of faults.
const (
	Kill       Kind = "kill"       // kill -9
	PowerLoss  Kind = "power-loss" // a broker also loses the writes that it has not flushed
	Stop       Kind = "stop"       // a clean shutdown
	Pause      Kind = "pause"      // SIGSTOP
	Expire     Kind = "expire"     // a pause during which an instance's group sessions expire
	Isolate    Kind = "isolate"    // a network partition between the target and the (other) brokers
	Disconnect Kind = "disconnect" // closes client connections; with a Point, only that request's
	Delay      Kind = "delay"      // holds a request or a response
	Error      Kind = "error"      // responds with an error code
)

var kinds = []Kind{Kill, PowerLoss, Stop, Pause, Expire, Isolate, Disconnect, Delay, Error}

// Targets other than the name of a machine.
const (
	// AnyApp is the sender of the request that triggers a fault, and AnyBroker is its receiver.
	AnyApp    = "app"
	AnyBroker = "broker"
	// Controller is the active controller.
	Controller = "controller"
	// leaderPrefix precedes a partition, as in "leader:orders-0".
	leaderPrefix = "leader:"
)

// Syntax is the text form of a Fault. The kind Error also has the clause "with CODE".
const Syntax = "KIND TARGET [before|after POINT] [in DURATION] [hold DURATION] [for DURATION]"

// errorSyntax is the text form of a fault of the kind Error.
const errorSyntax = "error TARGET before|after POINT with CODE [in DURATION] [for DURATION]"

const (
	textBytesMax = 500
	durationMax  = 30 * 24 * time.Hour
)

// Fault describes one fault.
type Fault struct {
	Kind   Kind
	Target string
	// Point, if set, makes the fault wait for a request. It takes effect before the broker receives
	// the request or, with After, before the client receives the response.
	Point Point
	After bool
	// Code is the error that the client receives, for the kind Error.
	Code kafka.ErrorCode
	// In is the time until the fault takes effect, or starts to wait for its request.
	In time.Duration
	// Hold delays the request or response for this long before the fault takes effect. The client's
	// other connections continue meanwhile.
	Hold time.Duration
	// For is how long the fault lasts. Zero means until the cluster is healed, or one request for the
	// kind Error.
	For time.Duration
}

// Parse reads a fault in the form of Syntax.
func Parse(text string) (Fault, error) {
	var f Fault
	err := f.parse(text)
	if err == nil {
		err = f.validate()
	}
	if err != nil {
		return Fault{}, fmt.Errorf("invalid fault %.100q: %w", text, err)
	}
	return f, nil
}

func (f *Fault) parse(text string) error {
	if len(text) > textBytesMax {
		return fmt.Errorf("it is longer than %d bytes", textBytesMax)
	}
	words := strings.Fields(text)
	if len(words) > 0 {
		f.Kind = Kind(strings.ToLower(words[0]))
	}
	if len(words) < 2 || len(words)%2 != 0 {
		return f.malformed()
	}
	f.Target = words[1]
	return f.ParseClauses(words[2:])
}

func (f Fault) malformed() error {
	if f.Kind == Error {
		return fmt.Errorf(`expected %s, such as "error app before produce with NOT_ENOUGH_REPLICAS"`,
			errorSyntax)
	}
	return fmt.Errorf(`expected %s, such as "kill broker-1 for 5s"`, Syntax)
}

// IsKeyword reports whether a word starts one of the clauses that all kinds of faults share.
func IsKeyword(word string) bool {
	return slices.Contains([]string{"before", "after", "in", "hold", "for"}, strings.ToLower(word))
}

// ParseClauses reads pairs of a keyword and its value. The fault's Kind must be set.
func (f *Fault) ParseClauses(words []string) error {
	durations := map[string]*time.Duration{"in": &f.In, "hold": &f.Hold, "for": &f.For}
	for pair := range slices.Chunk(words, 2) {
		keyword := strings.ToLower(pair[0])
		if (keyword == "before" || keyword == "after") && f.Point == "" {
			f.Point = Point(strings.ToLower(pair[1]))
			f.After = keyword == "after"
			continue
		}
		if keyword == "with" && f.Kind == Error && f.Code == kafka.None {
			code, err := parseCode(pair[1])
			if err != nil {
				return err
			}
			f.Code = code
			continue
		}
		field := durations[keyword]
		if field == nil || *field != 0 {
			if f.Kind == Error {
				return fmt.Errorf("unexpected %q; expected %s", pair[0], errorSyntax)
			}
			return fmt.Errorf("unexpected %q; expected %s", pair[0], Syntax)
		}
		d, err := time.ParseDuration(pair[1])
		if err != nil || d < 0 || d > durationMax || (d == 0 && keyword == "for") {
			return fmt.Errorf("%s %q: expected a positive duration of at most 30 days, such as 500ms or 5s",
				keyword, pair[1])
		}
		*field = d
	}
	switch {
	case f.Point != "" && !slices.Contains(points, f.Point):
		return fmt.Errorf(`unknown point %q; use one of %v, or "in" for a time`, f.Point, points)
	case f.Kind == Error && (f.Point == "" || f.Code == kafka.None || f.Hold > 0):
		return f.malformed()
	case f.Point == "" && (f.Kind == Delay || f.Hold > 0):
		return errors.New(`delay and hold need a request, such as "before produce"`)
	case f.Kind == Disconnect && f.For > 0:
		return errors.New("disconnect has no duration, because clients reconnect; use isolate")
	}
	return nil
}

func (f Fault) validate() error {
	_, _, isLeader := f.Partition()
	switch {
	case !slices.Contains(kinds, f.Kind):
		return fmt.Errorf("unknown kind %q; use one of %v", f.Kind, kinds)
	case strings.HasPrefix(f.Target, leaderPrefix) && !isLeader:
		return errors.New("expected a topic and a partition, such as leader:orders-0")
	case f.Point == "" && (f.Target == AnyApp || f.Target == AnyBroker):
		return fmt.Errorf(`name one, such as %s-1, or add a request, such as "before produce"`, f.Target)
	case f.Kind == PowerLoss && !f.TargetsBroker():
		return errors.New("power-loss applies only to a broker; use kill")
	case f.Kind == Expire && f.TargetsBroker():
		return errors.New("expire applies only to an instance of an application; use pause")
	}
	return nil
}

// TargetsBroker reports whether the target is a broker and not a client.
func (f Fault) TargetsBroker() bool {
	number, numbered := strings.CutPrefix(f.Target, AnyBroker+"-")
	if _, err := strconv.Atoi(number); numbered && err == nil {
		return true
	}
	return f.Target == AnyBroker || f.Target == Controller || strings.HasPrefix(f.Target, leaderPrefix)
}

// Partition returns the partition of a target such as "leader:orders-0".
func (f Fault) Partition() (topic string, partition int32, ok bool) {
	name, ok := strings.CutPrefix(f.Target, leaderPrefix)
	dash := strings.LastIndex(name, "-")
	if !ok || dash < 1 {
		return "", 0, false
	}
	number, err := strconv.ParseInt(name[dash+1:], 10, 32)
	return name[:dash], int32(number), err == nil
}

// String returns the text that Parse reads.
func (f Fault) String() string {
	text := string(f.Kind) + " " + f.Target
	if f.After {
		text += " after " + string(f.Point)
	} else if f.Point != "" {
		text += " before " + string(f.Point)
	}
	if f.Code != kafka.None {
		text += " with " + formatCode(f.Code)
	}
	return text + clause("in", f.In) + clause("hold", f.Hold) + clause("for", f.For)
}

func clause(keyword string, d time.Duration) string {
	if d == 0 {
		return ""
	}
	return " " + keyword + " " + d.String()
}
