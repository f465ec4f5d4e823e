package playground

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"odradek/lab/player"
	"odradek/lab/scenario"
)

const (
	// clipTime is how long the page shows a full clip. It requests the next one meanwhile, so the
	// cluster is never far ahead of the picture, and an action needs no replay.
	clipTime = 80 * time.Millisecond
	// flightTime is how long a message that slows time takes on the screen, at speed 1.
	flightTime = 500 * time.Millisecond
	speedMax   = 100
)

// clip is a part of a step, and the cluster after it.
type clip struct {
	run
	player.Clip
	// Elapsed is the step's time so far, from which the next clip starts.
	Elapsed time.Duration `json:"elapsed_ns"`
	// Millis is how long to show the clip.
	Millis float64 `json:"millis"`
	// Shortened, if the step is a wait, is a statement that would end where the clip does.
	Shortened string `json:"shortened"`
}

func (s *Service) playClip(ctx context.Context, r request) (*clip, error) {
	o, err := newOutline(r)
	if err != nil {
		return nil, err
	}
	step := slices.Index(o.Stops, o.Line)
	switch {
	case step == 0:
		return nil, errors.New("the setup cannot be played; select a step")
	case r.Speed <= 0 || r.Speed > speedMax:
		return nil, errors.New("the speed must be above 0 and at most 100")
	case r.Elapsed < 0 || r.Elapsed > scenario.TimeMax:
		return nil, errors.New("the elapsed time must be between 0 and 1 hour")
	}
	before := o.through(o.Stops[step-1])
	lines := o.through(o.Line)[len(before):]
	current, found := s.sessions.takePlaying(before, lines, r.Elapsed)
	if !found {
		if current, err = s.sessionAfter(ctx, o, before); err != nil {
			return nil, err
		}
	}
	defer s.sessions.put(current)
	result, err := current.play(ctx, lines, r)
	if err != nil {
		return nil, err
	}
	result.run = run{outline: o, View: newView(current.player)}
	return result, nil
}

// play runs the requested clip of a step, which it begins if necessary.
func (s *session) play(ctx context.Context, lines string, r request) (_ *clip, err error) {
	if s.playback == nil {
		if s.playback, err = s.player.Begin(lines); err != nil {
			return nil, err
		}
		s.playing = lines
	}
	if r.Elapsed > s.playback.Elapsed() {
		if _, err := s.playback.Seek(ctx, r.Elapsed); err != nil {
			s.close()
			return nil, err
		}
	}
	pace := player.Pace{Span: time.Duration(r.Speed * float64(clipTime))}
	if r.Slow {
		pace.FlightShare = float64(pace.Span) / float64(flightTime)
	}
	next, err := s.playback.Next(ctx, pace)
	if err != nil {
		s.close()
		return nil, err
	}
	result := &clip{
		Clip:      next,
		Elapsed:   s.playback.Elapsed(),
		Millis:    next.Fill * float64(clipTime.Milliseconds()),
		Shortened: lastLine(s.playback.Shortened()),
	}
	if next.Done {
		s.endStep(lines)
	}
	return result, nil
}

// lastLine returns the last line of a text, without its newline.
func lastLine(text string) string {
	text = strings.TrimSuffix(text, "\n")
	return text[strings.LastIndexByte(text, '\n')+1:]
}
