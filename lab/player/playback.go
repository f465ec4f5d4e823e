package player

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"odradek/core/assert"
	"odradek/lab/player/stage"
	"odradek/lab/scenario"
)

// Flight is a message's journey along its link.
type Flight = stage.Flight

const (
	// A clip ends at a multiple of one of these, so that a shortened wait has few digits.
	fineGrain   = 10 * time.Microsecond
	coarseGrain = time.Millisecond
	// flightsMax limits the flights of a clip.
	flightsMax = 200
)

// Playback runs a step a little at a time, with the same outcome as Session.Do. The session can be
// inspected in between. It accepts no other lines until the playback is done.
type Playback struct {
	run *run
	// file includes the step.
	file       *scenario.File
	start      time.Duration
	breakpoint stage.Breakpoint
	resume     func() (struct{}, bool)
	stop       func()
}

// Pace determines how much simulated time a clip covers.
type Pace struct {
	// Span is the time of a full clip.
	Span time.Duration
	// FlightShare, unless it is 0, shortens a clip to this share of the duration of any flight in it
	// that is not routine.
	FlightShare float64
}

// Clip is a part of a step.
type Clip struct {
	// Start and End are simulated times.
	Start time.Duration `json:"start_ns"`
	End   time.Duration `json:"end_ns"`
	// Fill is the clip's share of a full one. It ends early with its step, or to change its pace.
	Fill    float64  `json:"fill"`
	Flights []Flight `json:"flights"`
	Done    bool     `json:"done"`
}

// Begin prepares to run some lines as one step. The session needs Options.Flights. After any error
// of the playback, the session can only be closed.
func (s *Session) Begin(lines string) (*Playback, error) {
	r := s.run
	file := r.file
	for line := range strings.Lines(lines) {
		var err error
		if file, err = file.Append(line); err != nil {
			return nil, err
		}
	}
	p := &Playback{run: r, file: file, start: r.stage.Now()}
	p.resume, p.stop = iter.Pull(func(yield func(struct{}) bool) {
		p.breakpoint.Reached = func() bool { return yield(struct{}{}) }
		r.stage.Breakpoint = &p.breakpoint
		r.execute(p.statements())
		r.stage.Breakpoint = nil
		r.file = p.file
	})
	return p, nil
}

func (p *Playback) statements() []*scenario.Statement {
	return p.file.Statements[len(p.run.file.Statements):]
}

// Elapsed returns the simulated time since the step began.
func (p *Playback) Elapsed() time.Duration { return p.run.stage.Now() - p.start }

// Seek runs the step until Elapsed reaches a time, and reports whether it has ended first.
func (p *Playback) Seek(ctx context.Context, elapsed time.Duration) (done bool, err error) {
	p.run.stage.Context = ctx
	p.breakpoint.At = p.start + elapsed
	_, suspended := p.resume()
	return !suspended, p.run.err
}

// Next runs the next clip.
func (p *Playback) Next(ctx context.Context, pace Pace) (clip Clip, err error) {
	flights := p.run.flights
	clip = Clip{Start: p.run.stage.Now(), Flights: flights.InTransit()}
	span := max(pace.Span, fineGrain)
	for _, f := range clip.Flights {
		span = min(span, pace.spanFor(f))
	}
	flights.OnDeparture = func(f Flight) {
		if len(clip.Flights) < flightsMax {
			clip.Flights = append(clip.Flights, f)
		}
		// Jitter alone is no reason for a new clip.
		if pace.spanFor(f) < span/2 {
			end := p.start + p.Elapsed().Truncate(fineGrain) + fineGrain
			p.breakpoint.At = min(p.breakpoint.At, end)
		}
	}
	grain := fineGrain
	if span >= 10*coarseGrain {
		grain = coarseGrain
	}
	clip.Done, err = p.Seek(ctx, (p.Elapsed() + span).Round(grain))
	flights.OnDeparture = nil
	clip.End = p.run.stage.Now()
	clip.Fill = float64(clip.End-clip.Start) / float64(span)
	return clip, err
}

func (p Pace) spanFor(f Flight) time.Duration {
	span := p.Span
	if p.FlightShare > 0 && !f.Routine {
		span = time.Duration(float64(f.DueAt-f.SentAt) * p.FlightShare)
	}
	return max(span, fineGrain)
}

// Shortened returns the step's lines with a wait that ends now. It returns "" unless the step is
// a wait that is in progress.
func (p *Playback) Shortened() string {
	if p.run.stage.Breakpoint == nil {
		return ""
	}
	statements := p.statements()
	if len(statements) != 1 || statements[0].Name != "wait" {
		return ""
	}
	lines := slices.Collect(strings.Lines(p.file.Text[len(p.run.file.Text):]))
	// Duration.String would write µs.
	lines[len(lines)-1] = "wait " + strings.Replace(p.Elapsed().String(), "µ", "u", 1) + "\n"
	return strings.Join(lines, "")
}

// CanShorten reports whether Shorten is possible. A wait for a condition needs a replay instead,
// because it would time out, and so does one that is a named measure.
func (p *Playback) CanShorten() bool {
	if p.Shortened() == "" {
		return false
	}
	wait := p.statements()[0]
	return wait.Condition == nil && !wait.Has("as")
}

// Shorten ends the playback as if its step had been Shortened.
func (p *Playback) Shorten(ctx context.Context) error {
	file := p.run.file
	for line := range strings.Lines(p.Shortened()) {
		var err error
		file, err = file.Append(line)
		assert.That(err == nil, "a shorter wait is valid too")
	}
	p.file = file
	p.run.stage.Context = ctx
	p.stop()
	return p.run.err
}

// Abandon ends the playback. The session can then only be closed.
func (p *Playback) Abandon() {
	cancelled, cancel := context.WithCancel(context.Background())
	cancel()
	p.run.stage.Context = cancelled
	p.stop()
}
