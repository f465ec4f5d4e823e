package raft

import (
	"math"
	"testing"
	"time"

	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"

	"pgregory.net/rapid"
)

// No sequence of peer messages makes a node panic, lower its epoch or drop committed records.
//
//soak:random
func TestArbitraryPeerMessages(t *testing.T) { rapid.Check(t, arbitraryPeerMessages) }

func FuzzPeerMessages(f *testing.F) { f.Fuzz(rapid.MakeFuzz(arbitraryPeerMessages)) }

func arbitraryPeerMessages(t *rapid.T) {
	voters := rapid.IntRange(1, 3).Draw(t, "voters")
	w := newWorld(voters, 1, rapid.Uint64().Draw(t, "seed"))
	w.settle(time.Duration(rapid.IntRange(0, 6).Draw(t, "seconds")) * time.Second)
	for _, m := range w.machines {
		p := hostilePeer{t, m}
		for range 60 {
			switch rapid.IntRange(0, 9).Draw(t, "action") {
			case 0:
				m.ahead += time.Second
				p.step(nil)
			case 1:
				m.takeSnapshot()
			case 2:
				p.step(&SnapshotPart{Voter{ID: p.id()}, p.epoch()})
			case 3, 4:
				p.step(&RequestReceived{Request: p.request()})
			case 5:
				p.step(&ResponseReceived{p.id(), p.request(), p.response()})
			default:
				p.step(&ResponseReceived{p.id(), m.node.newFetch(), p.response()})
			}
		}
	}
}

// hostilePeer generates messages whose fields are correct, nearly correct or extreme.
type hostilePeer struct {
	t *rapid.T
	*machine
}

func near[T ~int32 | ~int64](t *rapid.T, right, most T) T {
	return rapid.SampledFrom([]T{right, right, right, right, right, right + 1, right - 1, right + 2,
		0, 1, 2, -1, -most, most}).Draw(t, "value")
}

func (p hostilePeer) id() kafka.BrokerID { return near(p.t, p.node.state.Leader, math.MaxInt32) }

func (p hostilePeer) epoch() kafka.LeaderEpoch {
	return near(p.t, p.node.state.Epoch, math.MaxInt32)
}

func (p hostilePeer) position(most kafka.Offset) Position {
	return Position{p.epoch(), near(p.t, p.log.End(), most)}
}

func (p hostilePeer) request() Request {
	epoch, id, last := p.epoch(), p.id(), p.position(math.MaxInt64)
	return rapid.SampledFrom([]Request{&Begin{epoch, id},
		&Vote{epoch, Voter{ID: id}, last, true, true}, &Vote{epoch, Voter{ID: id}, last, false, false},
		&End{epoch, id, []kafka.BrokerID{id, 1, 2, 1}},
		&Fetch{epoch, Voter{ID: id}, last, last.End, time.Second}}).Draw(p.t, "request")
}

func (p hostilePeer) response() *Response {
	a := &Response{Epoch: p.epoch(), Leader: p.id(), Granted: true,
		HighWatermark: p.position(math.MaxInt64).End}
	switch at := p.position(1000); rapid.IntRange(0, 4).Draw(p.t, "kind") {
	case 0:
		a.Diverging = &at
	case 1:
		a.Snapshot = &at
	case 2:
		a.Batches = []Position{at}
	case 3:
		a.Code = kafka.ErrFencedLeaderEpoch
	}
	return a
}

// step delivers an event to the node and applies the resulting log changes. It fails the test if
// committed records are dropped or the epoch decreases.
func (p hostilePeer) step(event Event) {
	epoch, committed := p.node.state.Epoch, max(p.node.HighWatermark(), 0)
	endAt := func(at Position) {
		if at.End < committed {
			p.t.Fatalf("%+v ends the log at %d, below the high watermark %d", event, at.End, committed)
		}
		for p.log.End() < at.End {
			p.log.entries = append(p.log.entries, entry{Epoch: at.Epoch})
		}
		p.log.entries, p.log.flushed = p.log.entries[:at.End], int(at.End)
	}
	for _, effect := range p.node.Step(p.now(), event) {
		switch e := effect.(type) {
		case *Truncate:
			endAt(Position{End: e.To})
		case *Install:
			endAt(e.Snapshot)
		case *Store:
			endAt(e.Response.Batches[0])
		case *Lead:
			endAt(Position{e.Epoch, p.log.End() + 1})
		}
	}
	if p.node.state.Epoch < epoch || p.node.HighWatermark() > p.log.End() {
		p.t.Fatalf("after %+v: %v", event, p.world)
	}
	if event != (Flushed{}) {
		p.step(Flushed{})
	}
}
