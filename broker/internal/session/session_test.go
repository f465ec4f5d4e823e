package session

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/env"
	"odradek/core/shard"
	"odradek/core/wire"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// fakeConn is a connection that records the data sent to it.
type fakeConn struct {
	sent     []string
	paused   bool
	closed   bool
	attached any
}

func (c *fakeConn) Send(chunks []env.Chunk) {
	var text strings.Builder
	for _, chunk := range chunks {
		if chunk.File != nil {
			fmt.Fprintf(&text, "[%d+%d]", chunk.Position, chunk.Length)
		}
		text.Write(chunk.Bytes)
	}
	c.sent = append(c.sent, text.String())
}
func (c *fakeConn) Pause(paused bool)   { c.paused = paused }
func (c *fakeConn) Unsent() int64       { return 0 }
func (c *fakeConn) Close()              { c.closed = true }
func (c *fakeConn) CloseAfterSend()     { c.closed = true }
func (c *fakeConn) Local() env.Address  { return "127.0.0.1:9092" }
func (c *fakeConn) Remote() env.Address { return "127.0.0.1:40000" }
func (c *fakeConn) Attach(state any)    { c.attached = state }
func (c *fakeConn) Attached() any       { return c.attached }
func (c *fakeConn) LiftFrameLimit()     {}

func (c *fakeConn) InTransit() (sending, receiving int64) { return 0, 0 }

func newTestSession() (*Session, *fakeConn) {
	c := &fakeConn{}
	return &Session{server: &Server{Context: &shard.Context{Serving: true}}, Conn: c}, c
}

func text(s string) []env.Chunk { return []env.Chunk{{Bytes: []byte(s)}} }

func TestResponsesAreSentInRequestOrder(t *testing.T) {
	s, c := newTestSession()
	a, b, d := s.newTicket(), s.newTicket(), s.newTicket()
	d.Respond(text("third"))
	b.SkipResponse()
	if len(c.sent) != 0 {
		t.Fatalf("sent %q out of order", c.sent)
	}
	a.Respond(text("first"))
	if want := []string{"first", "third"}; !slices.Equal(c.sent, want) || !s.idle() {
		t.Fatalf("sent %q", c.sent)
	}
}

func TestQueuedResponseIsCopied(t *testing.T) {
	s, c := newTestSession()
	a, b := s.newTicket(), s.newTicket()
	head := []byte("head")
	b.Respond([]env.Chunk{{Bytes: head}, {Bytes: []byte("tail")}})
	copy(head, "____") // the caller reuses the buffer
	a.Respond(text("first"))
	if want := []string{"first", "headtail"}; !slices.Equal(c.sent, want) {
		t.Fatalf("sent %q", c.sent)
	}
}

func TestDisconnectSendsEarlierResponses(t *testing.T) {
	s, c := newTestSession()
	a, b := s.newTicket(), s.newTicket()
	b.Disconnect()
	if c.closed || !c.paused {
		t.Fatal("want an open, paused connection until the first response")
	}
	a.Respond(text("first"))
	if !c.closed || !slices.Equal(c.sent, []string{"first"}) {
		t.Fatalf("sent %q, closed %v", c.sent, c.closed)
	}
	a2 := Ticket{s, 7}
	a2.Respond(text("late")) // discarded: the session is closed
}

func TestOversizedResponseClosesConnection(t *testing.T) {
	s, c := newTestSession()
	a, b := s.newTicket(), s.newTicket()
	frame := append(wire.BeginFrame(nil), "head"...)
	wire.EndFrame(frame, 0, 1<<31)
	f := struct{ env.File }{} // a nil file, so any use of it panics
	b.Respond([]env.Chunk{{Bytes: frame}, {File: f, Length: 1 << 31}})
	a.Respond(text("first"))
	if !c.closed || !slices.Equal(c.sent, []string{"first"}) {
		t.Fatalf("sent %q, closed %v", c.sent, c.closed)
	}
}

func TestTooManyInFlightPauseTheConnection(t *testing.T) {
	s, c := newTestSession()
	var tickets []Ticket
	for range inFlightRequestsMax {
		tickets = append(tickets, s.newTicket())
	}
	if !c.paused {
		t.Fatal("it should be paused")
	}
	for _, k := range tickets[:inFlightRequestsMax/2+1] {
		k.Respond(text("x"))
	}
	if c.paused {
		t.Fatal("the connection did not resume")
	}
}

// Each response is sent once and in request order, for any order of completion.
func TestResponseOrderProperty(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, c := newTestSession()
		var open []int
		var want []string
		taken := 0
		tickets := map[int]Ticket{}
		for range rapid.IntRange(1, 80).Draw(t, "steps") {
			if len(open) == 0 || rapid.Bool().Draw(t, "take") {
				tickets[taken] = s.newTicket()
				open = append(open, taken)
				want = append(want, fmt.Sprint(taken))
				taken++
				continue
			}
			i := rapid.IntRange(0, len(open)-1).Draw(t, "which")
			tickets[open[i]].Respond(text(fmt.Sprint(open[i])))
			open = slices.Delete(open, i, i+1)
		}
		for _, n := range open {
			tickets[n].Respond(text(fmt.Sprint(n)))
		}
		if !slices.Equal(c.sent, want) {
			t.Fatalf("sent %q, want %q", c.sent, want)
		}
	})
}

func TestAdvertisedHost(t *testing.T) {
	s, _ := newTestSession()
	if got := s.AdvertisedHost(""); got != "127.0.0.1" {
		t.Errorf("wildcard listener: %q", got)
	}
	if got := s.AdvertisedHost("broker.example"); got != "broker.example" {
		t.Errorf("an advertised host: %q", got)
	}
}
