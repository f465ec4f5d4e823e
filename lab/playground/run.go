package playground

import (
	"context"
	"slices"
	"strings"

	"odradek/lab/player"
	"odradek/lab/player/clients"
	"odradek/lab/scenario"
)

const (
	// fileName is the scenario's name in reports.
	fileName = "Scenario"
	// storyLinesMax limits the story of a view, which the page redraws after every step.
	storyLinesMax = 1000
)

// outline divides a valid scenario into its setup and its steps.
type outline struct {
	// Text has normalized line endings.
	Text string `json:"text"`
	// Stops has the last line of the setup, and then the line of each step.
	Stops []int `json:"stops"`
	// Line is the stop that the request selects.
	Line int `json:"line"`
}

type run struct {
	outline
	View view `json:"view"`
}

// view is what the page draws.
type view struct {
	player.State
	Messages []player.Message   `json:"messages"`
	Flights  []player.Flight    `json:"flights"`
	Raft     []player.RaftState `json:"raft"`
	Measures clients.Measures   `json:"measures"`
	Story    []player.Line      `json:"story"`
	// StoryOmitted counts the lines before Story.
	StoryOmitted int `json:"story_omitted"`
}

func (s *Service) run(ctx context.Context, r request) (*run, error) {
	o, err := newOutline(r)
	if err != nil {
		return nil, err
	}
	current, err := s.sessionAfter(ctx, o, o.through(o.Line))
	if err != nil {
		return nil, err
	}
	defer s.sessions.put(current)
	return &run{outline: o, View: newView(current.player)}, nil
}

// sessionAfter returns a session that has run a prefix of the outline's text. The caller must put
// it back.
func (s *Service) sessionAfter(ctx context.Context, o outline, text string) (*session, error) {
	current, found := s.sessions.take(o.through(o.Stops[0]), text)
	if !found {
		return startSession(ctx, text)
	}
	if err := current.advance(ctx, text); err != nil {
		s.sessions.put(current)
		return nil, err
	}
	return current, nil
}

func newOutline(r request) (outline, error) {
	file, err := scenario.Parse(fileName, r.Text, nil)
	if err != nil {
		return outline{}, err
	}
	o := outline{Text: file.Text, Stops: []int{0}}
	for _, s := range file.Statements {
		if len(o.Stops) == 1 && canBeSetup(s) {
			o.Stops[0] = s.Line
			o.Line = s.Line
			continue
		}
		if s.Line <= o.Stops[len(o.Stops)-1] {
			continue // a repetition
		}
		o.Stops = append(o.Stops, s.Line)
		if s.Line <= r.Line {
			o.Line = s.Line
		}
	}
	return o, nil
}

func canBeSetup(s *scenario.Statement) bool {
	names := []string{"topic", "producer", "consumer"}
	return s.IsDeclaration() || s.SetsSpeed() || slices.Contains(names, s.Name)
}

// through returns the text up to and including a line.
func (o outline) through(line int) string {
	return strings.Join(strings.SplitAfter(o.Text, "\n")[:line], "")
}

func newView(s *player.Session) view {
	story := s.Story()
	omitted := max(0, len(story)-storyLinesMax)
	return view{
		State:        s.State(),
		Messages:     s.Messages(),
		Flights:      s.Flights(),
		Raft:         s.RaftStates(),
		Measures:     s.Measures(),
		Story:        append([]player.Line{}, story[omitted:]...),
		StoryOmitted: omitted,
	}
}
