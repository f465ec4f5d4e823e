package envtest

import "odradek/core/env"

// initialBytes is the InitialFrameBytesMax of these cases.
const initialBytes = 1000

// initialCases test Options.InitialFrameBytesMax.
func initialCases() []Case {
	return []Case{
		limited("a frame over the initial limit", func(s *Scene, p *pair, _ func()) {
			send(p.dialled, pattern(1, initialBytes))
			sendRaw(p.dialled, framed(zeros(initialBytes + 1))[:4]...)
			s.Want(p.server.awaitEnd(p.accepted), env.ErrFrameTooLarge)
			p.server.received(pattern(1, initialBytes))
		}),
		limited("the initial limit is lifted between frames", func(_ *Scene, p *pair, lift func()) {
			p.server.onFrame = func(env.Conn, []byte) { lift() }
			send(p.dialled, "login", pattern(1, 50000))
			p.server.received("login", pattern(1, 50000))
		}),
		limited("the initial limit is lifted in a pause", func(_ *Scene, p *pair, lift func()) {
			p.server.onFrame = func(c env.Conn, _ []byte) { c.Pause(true) }
			send(p.dialled, "login", pattern(1, 2000))
			p.server.received("login")
			lift()
			p.accepted.Pause(false)
			p.server.received("login", pattern(1, 2000))
		}),
		limited("connections under the initial limit leave room", evictPartialFrames),
	}
}

func limited(name string, body func(s *Scene, p *pair, lift func())) Case {
	return one(name, func(s *Scene) {
		options := ample()
		options.InitialFrameBytesMax, options.BufferedBytesMax = initialBytes, 16*initialBytes
		p := s.connect(options)
		body(s, p, p.accepted.LiftFrameLimit)
		p.done()
	})
}

// evictPartialFrames stalls 20 connections in the middle of a frame, which together exceeds
// BufferedBytesMax. Most of them must be evicted, and other connections must still deliver frames.
func evictPartialFrames(s *Scene, p *pair, lift func()) {
	const stalled, fit = 20, 4
	lift()
	for range stalled {
		c := p.dial()
		defer c.Close()
		sendRaw(c, framed(zeros(initialBytes))[:initialBytes]...)
	}
	s.until("evictions", func() bool { return len(p.server.ended) >= stalled-fit })
	for _, e := range p.server.ended {
		s.Want(e.cause, env.ErrEvicted)
	}
	send(p.dialled, pattern(1, 8*initialBytes))
	p.server.awaitFrames(1)
	late := p.dial()
	defer late.Close()
	send(late, "login")
	p.server.received(pattern(1, 8*initialBytes), "login")
}
