package envtest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
)

// connectCases test listening, dialling and connection state.
func connectCases() []Case {
	return slices.Concat(listenCases(), dialCases(), stateCases(), manyConnectionCases())
}

// listenCases test listening and addresses.
func listenCases() []Case {
	return []Case{
		one("a listener reports its port", func(s *Scene) {
			p := s.listen(ample())
			at := string(p.listener.Address())
			s.That(strings.HasPrefix(at, "127.0.0.1:") && !strings.HasSuffix(at, ":0"), "at %s", at)
			p.listener.Close()
		}),
		one("two listeners have two ports", func(s *Scene) {
			p, q := s.listen(ample()), s.listen(ample())
			s.That(p.listener.Address() != q.listener.Address(), "both %s", p.listener.Address())
			p.listener.Close()
			q.listener.Close()
		}),
		one("each listener has its own door", func(s *Scene) {
			p, q := s.connect(ample()), s.connect(ample())
			send(p.dialled, "to p")
			send(q.dialled, "to q")
			p.server.received("to p")
			q.server.received("to q")
			p.done()
			q.done()
		}),
		one("addresses of a connection", func(s *Scene) {
			p := s.connect(ample())
			s.That(p.accepted.Local() == p.listener.Address(), "local %s", p.accepted.Local())
			s.That(p.dialled.Remote() == p.listener.Address(), "remote %s", p.dialled.Remote())
			remote := string(p.accepted.Remote())
			s.That(strings.HasPrefix(remote, "127.0.0.1:"), "remote of the accepted one: %s", remote)
			p.done()
		}),
	}
}

// dialCases test dialling.
func dialCases() []Case {
	return []Case{
		one("dial a closed port", func(s *Scene) {
			p := s.listen(ample())
			at := p.listener.Address()
			p.listener.Close()
			s.T.Sleep(time.Millisecond)
			_, err := s.World.Network.Dial(s.T, at, ample(), p.client, s.deadline())
			s.Want(err, env.ErrRefused)
		}),
		one("dial with a deadline that has passed", func(s *Scene) {
			p := s.listen(ample())
			_, err := s.World.Network.Dial(s.T, p.listener.Address(), ample(), p.client, s.T.Now())
			s.Want(err, env.ErrTimedOut)
			p.listener.Close()
		}),
		one("closing a listener keeps its connections", func(s *Scene) {
			p := s.connect(ample())
			p.listener.Close()
			send(p.dialled, "still open")
			p.server.received("still open")
			p.done()
		}),
		one("a port can be used again", func(s *Scene) {
			p := s.listen(ample())
			at := p.listener.Address()
			p.listener.Close()
			s.T.Sleep(time.Millisecond)
			l, err := s.World.Network.Listen(at, ample(), p.server)
			s.Must(err)
			s.That(l.Address() == at, "at %s, want %s", l.Address(), at)
			c := p.dial()
			send(c, "again")
			p.server.received("again")
			c.Close()
			p.client.awaitEnd(c)
			l.Close()
		}),
	}
}

// stateCases test per-connection state.
func stateCases() []Case {
	return []Case{
		one("closing a listener twice is harmless", func(s *Scene) {
			p := s.listen(ample())
			p.listener.Close()
			p.listener.Close()
		}),
		one("attached state", func(s *Scene) {
			p := s.connect(ample())
			s.That(p.dialled.Attached() == nil, "something was attached")
			p.accepted.Attach("state")
			p.dialled.Attach(42)
			s.That(p.accepted.Attached() == "state" && p.dialled.Attached() == 42, "other state")
			send(p.dialled, "x")
			p.server.received("x")
			s.That(p.accepted.Attached() == "state", "the state got lost")
			p.done()
		}),
		one("state attached on opening is there with the first frame", func(s *Scene) {
			p := s.listen(ample())
			var seen any
			p.server.onOpen = func(c env.Conn) { c.Attach("mine") }
			p.server.onFrame = func(c env.Conn, _ []byte) { seen = c.Attached() }
			p.dialled = p.dial()
			send(p.dialled, "x")
			p.server.received("x")
			s.That(seen == "mine", "attached %v", seen)
			p.accepted = p.server.awaitOpened(1)
			p.done()
		}),
		one("bytes sent on opening", func(s *Scene) {
			p := s.listen(ample())
			p.server.onOpen = func(c env.Conn) { send(c, "welcome") }
			p.dialled = p.dial()
			p.client.received("welcome")
			p.accepted = p.server.awaitOpened(1)
			p.done()
		}),
	}
}

// manyConnectionCases test many concurrent or short-lived connections.
func manyConnectionCases() []Case {
	return []Case{
		one("many connections", manyConnections),
		one("connections come and go", func(s *Scene) {
			p := s.listen(ample())
			for i := range 50 {
				c := p.dial()
				send(c, fmt.Sprint(i))
				p.server.awaitFrames(i + 1)
				c.Close()
				s.closedOrReset(p.server.awaitEnd(p.server.awaitOpened(i + 1)))
			}
			p.listener.Close()
		}),
		one("two tasks dial at once", func(s *Scene) {
			p := s.listen(ample())
			var dialled []env.Conn
			for range 5 {
				s.World.Loop.Spawn("dialler", func(t *taskOf) {
					c, err := s.World.Network.Dial(t, p.listener.Address(), ample(), p.client, kafka.Never)
					if err == nil {
						dialled = append(dialled, c)
					}
				})
			}
			s.until("five connections", func() bool { return len(dialled) == 5 })
			for _, c := range dialled {
				c.Close()
				p.client.awaitEnd(c)
			}
			p.listener.Close()
		}),
	}
}

// manyConnections exchanges frames over 100 concurrent connections.
func manyConnections(s *Scene) {
	p := s.listen(ample())
	p.server.onFrame = func(c env.Conn, payload []byte) { send(c, string(payload)+"!") }
	var all []env.Conn
	for range 100 {
		all = append(all, p.dial())
	}
	responses := map[env.Conn]string{}
	p.client.onFrame = func(c env.Conn, payload []byte) { responses[c] += string(payload) }
	for round := range 3 {
		for i, c := range all {
			send(c, fmt.Sprintf("%d.%d", i, round))
		}
	}
	p.client.awaitFrames(300)
	for i, c := range all {
		want := fmt.Sprintf("%d.0!%d.1!%d.2!", i, i, i)
		s.That(responses[c] == want, "responses %q, want %q", responses[c], want)
		c.Close()
	}
	for _, c := range all {
		p.client.awaitEnd(c)
	}
	s.until("the server to see all ends", func() bool { return len(p.server.ended) == 100 })
	p.listener.Close()
}

// closeCases test connection shutdown.
func closeCases() []Case {
	return slices.Concat(endCases(), flushCases(), closeRaceCases())
}

// endCases test Close.
func endCases() []Case {
	return []Case{
		one("close notifies both sides", func(s *Scene) {
			p := s.connect(ample())
			p.dialled.Close()
			s.Want(p.client.awaitEnd(p.dialled), env.ErrClosed)
			s.Must(p.server.awaitEnd(p.accepted))
			p.done()
		}),
		one("the accepting side closes", func(s *Scene) {
			p := s.connect(ample())
			p.accepted.Close()
			s.Want(p.server.awaitEnd(p.accepted), env.ErrClosed)
			s.Must(p.client.awaitEnd(p.dialled))
			p.done()
		}),
		one("closing twice is harmless", func(s *Scene) {
			p := s.connect(ample())
			p.dialled.Close()
			p.dialled.Close()
			p.dialled.CloseAfterSend()
			s.Want(p.client.awaitEnd(p.dialled), env.ErrClosed)
			p.dialled.Close()
			p.done()
		}),
		one("close does not call Closed synchronously", func(s *Scene) {
			p := s.connect(ample())
			p.dialled.Close()
			s.That(len(p.client.ended) == 0, "Closed was called by Close")
			p.client.awaitEnd(p.dialled)
			p.done()
		}),
		one("send after close does nothing", func(s *Scene) {
			p := s.connect(ample())
			p.dialled.Close()
			send(p.dialled, "too late")
			p.client.awaitEnd(p.dialled)
			send(p.dialled, "later still")
			s.Must(p.server.awaitEnd(p.accepted))
			s.That(len(p.server.frames) == 0, "frames %q", p.server.frames)
			p.done()
		}),
	}
}

// flushCases test which data is delivered before a connection closes.
func flushCases() []Case {
	return []Case{
		one("no frame is delivered after close", func(s *Scene) {
			p := s.connect(ample())
			p.server.onFrame = func(c env.Conn, _ []byte) { c.Close() }
			send(p.dialled, "one", "two", "three")
			s.Want(p.server.awaitEnd(p.accepted), env.ErrClosed)
			s.That(joined(p.server.frames) == "one", "frames %q", p.server.frames)
			p.done()
		}),
		one("frames come before a clean end", func(s *Scene) {
			p := s.connect(ample())
			send(p.dialled, "a", "b", "c")
			p.dialled.CloseAfterSend()
			s.Must(p.server.awaitEnd(p.accepted))
			s.That(joined(p.server.frames) == "a|b|c", "frames %q", p.server.frames)
			p.done()
		}),
		one("close after send flushes a large queue", func(s *Scene) {
			p := s.connect(ample())
			send(p.dialled, pattern(1, 6<<20), "last")
			p.dialled.CloseAfterSend()
			p.server.received(pattern(1, 6<<20), "last")
			s.Must(p.server.awaitEnd(p.accepted))
			s.Want(p.client.awaitEnd(p.dialled), env.ErrClosed)
			p.done()
		}),
		one("close after send with nothing to send", func(s *Scene) {
			p := s.connect(ample())
			p.dialled.CloseAfterSend()
			s.Want(p.client.awaitEnd(p.dialled), env.ErrClosed)
			s.Must(p.server.awaitEnd(p.accepted))
			p.done()
		}),
	}
}

// closeRaceCases test closes that race with other operations.
func closeRaceCases() []Case {
	return []Case{
		one("send after close after send does nothing", func(s *Scene) {
			p := s.connect(ample())
			send(p.dialled, "kept")
			p.dialled.CloseAfterSend()
			send(p.dialled, "dropped")
			s.Must(p.server.awaitEnd(p.accepted))
			s.That(joined(p.server.frames) == "kept", "frames %q", p.server.frames)
			p.done()
		}),
		one("a peer's close discards unsent data", func(s *Scene) {
			p := s.connect(ample())
			p.accepted.Pause(true)
			send(p.dialled, pattern(1, 8<<20))
			s.T.Sleep(time.Millisecond)
			p.accepted.Close()
			s.closedOrReset(p.client.awaitEnd(p.dialled))
			s.That(p.dialled.Unsent() == 0, "%d bytes still wait", p.dialled.Unsent())
			p.done()
		}),
		one("close in the middle of a frame", func(s *Scene) {
			p := s.connect(ample())
			p.dialled.Send([]env.Chunk{{Bytes: framed("whole")}, {Bytes: framed("cut off")[:6]}})
			p.dialled.CloseAfterSend()
			s.closedOrReset(p.server.awaitEnd(p.accepted))
			s.That(joined(p.server.frames) == "whole", "frames %q", p.server.frames)
			p.done()
		}),
		one("both sides close at once", func(s *Scene) {
			p := s.connect(ample())
			p.dialled.Close()
			p.accepted.Close()
			s.Want(p.client.awaitEnd(p.dialled), env.ErrClosed)
			s.Want(p.server.awaitEnd(p.accepted), env.ErrClosed)
			p.done()
		}),
		one("close inside opened", func(s *Scene) {
			p := s.listen(ample())
			p.server.onOpen = func(c env.Conn) { c.Close() }
			p.dialled = p.dial()
			s.closedOrReset(p.client.awaitEnd(p.dialled))
			p.accepted = p.server.awaitOpened(1)
			p.done()
		}),
		one("a closed connection keeps its addresses and state", func(s *Scene) {
			p := s.connect(ample())
			p.accepted.Attach("kept")
			p.dialled.Close()
			s.Must(p.server.awaitEnd(p.accepted))
			s.That(p.accepted.Attached() == "kept", "the state is gone")
			s.That(p.accepted.Local() == p.listener.Address(), "local %s", p.accepted.Local())
			p.done()
		}),
	}
}
