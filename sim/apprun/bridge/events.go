package bridge

import (
	"fmt"
	"strings"
	"time"

	"odradek/core/base/readable"
	"odradek/sim/server"
	"odradek/sim/trace"
)

// EventKind classifies an Event.
type EventKind string

// The kinds of events.
const (
	Fault      EventKind = "fault"      // a fault takes effect
	Recovery   EventKind = "recovery"   // a fault ends
	Launch     EventKind = "launch"     // an application's process starts
	Exit       EventKind = "exit"       // it ends, other than by a fault
	Notice     EventKind = "notice"     // the progress of a test, or a problem
	Annotation EventKind = "annotation" // text from a test or its application
)

// Event is something that a user should see, on a terminal or on the timeline.
type Event struct {
	At   time.Duration
	Kind EventKind
	// Who is a machine's name.
	Who, Text string
	// Number is the same for a Fault and its Recovery.
	Number int
}

// String returns one line that is safe to print.
func (e Event) String() string {
	return fmt.Sprintf("%9s  %-10s %s", readable.Seconds(e.At, 3), e.Who, readable.Line(e.Text))
}

// Observer has optional callbacks.
type Observer struct {
	Tick  func()
	Event func(Event)
	// Request is called before a request enters the simulated network, and Response before the client
	// receives a response. They may crash or pause the client, and hold or drop the message.
	Request, Response func(*Exchange)
	// Intercept may call Exchange.Fail. It is called for a request after Request, and for a broker's
	// response before anything else sees it.
	Intercept func(*Exchange)
	// Closed is called when a connection can receive no more responses; see Exchange.Connection.
	Closed func(Connection)
	// Truncation is called when a replica removes the records from an offset on. It must not change
	// the world.
	Truncation func(n *server.Node, topic string, partition int32, offset int64)
}

// Observe adds an observer. It is called before those that were added earlier, so that a test sees
// a request before the fault that it triggers.
func (c *Cluster) Observe(o Observer) { c.observers = append([]Observer{o}, c.observers...) }

// Emit sets an event's time, and passes the event to the timeline and the observers.
func (c *Cluster) Emit(e Event) {
	if c.closing {
		return
	}
	e.At = c.Now()
	note := trace.Note{At: c.World.Now(), Who: e.Who, Kind: string(e.Kind) + ":", Subject: e.Text}
	if e.Kind == Fault {
		note.Kind, note.Subject, _ = strings.Cut(e.Text, " ") // a short label has only the first word
		c.World.Trace().Alarm(note)
	} else {
		c.World.Trace().Note(note)
	}
	for _, o := range c.observers {
		if o.Event != nil {
			o.Event(e)
		}
	}
}
