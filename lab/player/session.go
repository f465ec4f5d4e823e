package player

import (
	"context"
	"errors"
	"slices"
	"time"

	"odradek/lab/player/clients"
	"odradek/lab/player/observe"
	"odradek/lab/player/stage"
	"odradek/lab/scenario"
)

// Options configures a run.
type Options struct {
	// Seed, unless it is 0, replaces the file's.
	Seed uint64
	// Record keeps the data for Result.WritePage.
	Record bool
	// Flights keeps the data for Session.Flights and Session.Begin.
	Flights bool
	// Narrate, if set, receives each line of the story at once. Only Play uses it.
	Narrate func(Line)
}

// Line is a line of the story, and Message a message that may still arrive.
type (
	Line    = stage.Line
	Message = stage.MessageView
)

// Play runs a file. It returns an error if the Outcome is Invalid or Interrupted; the result then
// has the run up to that point.
func Play(ctx context.Context, file *scenario.File, options Options) (*Result, error) {
	result := startRun(ctx, file, options).finish()
	if result.Outcome == Invalid || result.Outcome == Interrupted {
		return result, result.Err
	}
	return result, nil
}

// Session is a run that accepts further lines. It is not safe for concurrent use.
type Session struct {
	options Options
	run     *run
}

// Start runs a file, and keeps the cluster for more. It fails with a *scenario.Error if the run
// does not reach the end of the file. The caller must call Finish or Close.
func Start(ctx context.Context, file *scenario.File, options Options) (*Session, error) {
	options.Narrate = nil
	r := startRun(ctx, file, options)
	if r.err != nil {
		r.stage.Close()
		return nil, r.err
	}
	return &Session{options: options, run: r}, nil
}

// Do runs one more line. A failed expect is not an error, but a wait that times out is. After an
// error, which is a *scenario.Error, the session is as it was before the call.
func (s *Session) Do(ctx context.Context, line string) error {
	r := s.run
	if r.result != nil {
		return &scenario.Error{File: r.file.Name, Err: errEnded}
	}
	file, err := r.file.Append(line)
	if err != nil {
		return err
	}
	r.stage.Context = ctx
	r.execute(file.Statements[len(r.file.Statements):])
	if r.err == nil {
		r.file = file
		return nil
	}
	// The line may have changed the world, and a world goes back only by a replay.
	r.stage.Close()
	s.run = startRun(context.WithoutCancel(ctx), r.file, s.options)
	return r.err
}

var errEnded = errors.New("the session has ended")

// Finish ends the session as Play ends a file.
func (s *Session) Finish(ctx context.Context) *Result {
	s.run.stage.Context = ctx
	return s.run.finish()
}

// Close ends the session without the final checks. It does nothing after Finish.
func (s *Session) Close() {
	if s.run.result == nil {
		s.run.stop(0, context.Canceled)
		s.run.finish()
	}
}

// File returns the file with the accepted lines. Playing it with the same Options repeats the run.
func (s *Session) File() *scenario.File { return s.run.file }

// Story returns the story so far.
func (s *Session) Story() []Line { return slices.Clone(s.run.stage.Story) }

// Measures returns what the clients have measured so far.
func (s *Session) Measures() clients.Measures { return s.run.clients.Measures() }

// Messages returns the oldest messages that may still arrive.
func (s *Session) Messages() []Message {
	messages, _ := s.run.traffic.Views()
	return messages
}

// Flights returns the oldest messages that are still travelling. It needs Options.Flights.
func (s *Session) Flights() []Flight { return s.run.flights.InTransit() }

// RaftStates returns the voters' election timers and the ends of their metadata logs.
func (s *Session) RaftStates() []RaftState { return s.run.stage.Observer.RaftStates() }

// RaftState is a voter's election timer and the end of its metadata log.
type RaftState = observe.RaftState

// State is a snapshot of a run. Its lists are never nil.
type State struct {
	observe.State
	Now          time.Duration        `json:"now_ns"`
	Clients      []clients.Client     `json:"clients"`
	Lost         []clients.LostRecord `json:"lost"`
	BlockedLinks []stage.BlockedLink  `json:"cuts"`
	Faults       []stage.ActiveFault  `json:"faults"`
	// Rules are the hold, drop and watch statements that are in force.
	Rules []string `json:"rules"`
	// Aliases has the node of each name that a let statement has defined.
	Aliases map[string]string `json:"aliases"`
	// Variant names the protocol.
	Variant string `json:"variant"`
}

// State returns a snapshot.
func (s *Session) State() State {
	r := s.run
	ofClients := r.clients.State()
	return State{
		State:        r.stage.Observer.State(),
		Now:          r.stage.Now(),
		Clients:      ofClients.Clients,
		Lost:         ofClients.Lost,
		BlockedLinks: r.faults.BlockedLinks(),
		Faults:       r.faults.Active(),
		Rules:        r.traffic.Rules(),
		Aliases:      r.stage.Aliases(),
		Variant:      r.variant(),
	}
}
