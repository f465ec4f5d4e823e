package playground

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"odradek/lab/player"
	"odradek/lab/scenario"
)

// session is a cluster that has run a text of whole lines, and possibly a part of the next step.
type session struct {
	text string
	// player is nil once the session is closed.
	player *player.Session
	// playback is the step in progress, or nil. playing has its lines.
	playback *player.Playback
	playing  string
}

func startSession(ctx context.Context, text string) (*session, error) {
	file, err := scenario.Parse(fileName, text, nil)
	if err != nil {
		return nil, err
	}
	started, err := player.Start(ctx, file, player.Options{Flights: true})
	if err != nil {
		return nil, err
	}
	return &session{text: text, player: started}, nil
}

// covered returns the prefix of a text that the session has run or is running.
func (s *session) covered(text string) (prefix string, ok bool) {
	prefix = s.text + s.playing
	if !strings.HasPrefix(text, prefix) && s.playback != nil && s.playback.CanShorten() {
		prefix = s.text + s.playback.Shortened()
	}
	return prefix, strings.HasPrefix(text, prefix)
}

// finishStep brings the step in progress to the end that it has in a text.
func (s *session) finishStep(ctx context.Context, text string) (err error) {
	prefix, _ := s.covered(text)
	lines := prefix[len(s.text):]
	if lines == s.playing {
		_, err = s.playback.Seek(ctx, 2*scenario.TimeMax)
	} else {
		err = s.playback.Shorten(ctx)
	}
	if err != nil {
		s.close()
		return err
	}
	s.endStep(lines)
	return nil
}

func (s *session) endStep(lines string) {
	s.text += lines
	s.playback = nil
	s.playing = ""
}

func (s *session) close() {
	if s.playback != nil {
		s.playback.Abandon()
	}
	s.player.Close()
	s.player = nil
}

// advance runs the rest of a text that the session covers, until a line fails.
func (s *session) advance(ctx context.Context, text string) error {
	if s.playback != nil {
		if err := s.finishStep(ctx, text); err != nil {
			return err
		}
	}
	for line := range strings.Lines(text[len(s.text):]) {
		if err := s.player.Do(ctx, line); err != nil {
			return err
		}
		s.text = text[:len(s.text)+len(line)]
	}
	return nil
}

// pool keeps the most recently used sessions, so that a further step needs no replay.
type pool struct {
	mutex sync.Mutex
	limit int
	// idle starts with the least recently used.
	idle []*session
}

// take removes the session that has run the longest prefix of a text. That must include the setup,
// because a running cluster accepts no declarations.
func (p *pool) take(setup, text string) (best *session, found bool) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	longest := len(setup)
	for _, s := range p.idle {
		if prefix, ok := s.covered(text); ok && len(prefix) >= longest {
			best = s
			longest = len(prefix)
		}
	}
	p.idle = slices.DeleteFunc(p.idle, func(s *session) bool { return s == best })
	return best, best != nil
}

// takePlaying removes the session that is furthest into a step, but not beyond a time.
func (p *pool) takePlaying(before, lines string, limit time.Duration) (best *session, found bool) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for _, s := range p.idle {
		if s.text != before || s.playing != lines || s.playback.Elapsed() > limit {
			continue
		}
		if best == nil || s.playback.Elapsed() > best.playback.Elapsed() {
			best = s
		}
	}
	p.idle = slices.DeleteFunc(p.idle, func(s *session) bool { return s == best })
	return best, best != nil
}

// put returns a session, unless it is closed.
func (p *pool) put(s *session) {
	if s.player == nil {
		return
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.idle = append(p.idle, s)
	p.evict()
}

// close ends the idle sessions, and those that are put later.
func (p *pool) close() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.limit = 0
	p.evict()
}

func (p *pool) evict() {
	for len(p.idle) > p.limit {
		p.idle[0].close()
		p.idle = slices.Delete(p.idle, 0, 1)
	}
}
