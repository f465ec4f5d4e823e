package playground

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"odradek/core/assert"
	"odradek/lab/course"
	"odradek/lab/scenario"
)

// RequestBytesMax fits the largest scenario, even if JSON escapes every character.
const RequestBytesMax = 8 * scenario.FileBytesMax

// runningMax limits the requests that simulate at once. Others wait.
const runningMax = 4

// Service answers requests. It is safe for concurrent use.
type Service struct {
	sessions pool
	running  chan struct{}
}

type request struct {
	Op   string `json:"op"`
	Text string `json:"text"`
	// Line is the last line to run. The setup always runs.
	Line int    `json:"line"`
	Task string `json:"task"`
	// A clip starts when Elapsed has passed in the step of Line. At Speed 1, simulated time is real
	// time. With Slow, it passes more slowly while a message that is not routine is travelling.
	Elapsed time.Duration `json:"elapsed_ns"`
	Speed   float64       `json:"speed"`
	Slow    bool          `json:"slow"`
}

type response struct {
	Catalog  *catalog         `json:"catalog,omitempty"`
	Run      *run             `json:"run,omitempty"`
	Clip     *clip            `json:"clip,omitempty"`
	Report   *report          `json:"report,omitempty"`
	Feedback *course.Feedback `json:"feedback,omitempty"`
	Verdict  *verdict         `json:"verdict,omitempty"`
	Error    *problem         `json:"error,omitempty"`
}

type problem struct {
	Message string `json:"message"`
	Line    int    `json:"line"`
}

// NewService returns a service that keeps up to sessionsMax clusters between requests.
func NewService(sessionsMax int) *Service {
	return &Service{sessions: pool{limit: sessionsMax}, running: make(chan struct{}, runningMax)}
}

// Close frees the clusters.
func (s *Service) Close() { s.sessions.close() }

// Handle answers one request. Both are JSON.
func (s *Service) Handle(ctx context.Context, encoded []byte) []byte {
	result, err := s.respond(ctx, encoded)
	if located, ok := errors.AsType[*scenario.Error](err); ok {
		result = response{Error: &problem{Message: located.Err.Error(), Line: located.Line}}
	} else if err != nil {
		result = response{Error: &problem{Message: err.Error()}}
	}
	encoded, err = json.Marshal(result)
	assert.That(err == nil, "a response has only plain data")
	return encoded
}

func (s *Service) respond(ctx context.Context, encoded []byte) (result response, err error) {
	if len(encoded) > RequestBytesMax {
		return result, fmt.Errorf("a scenario has at most %d KiB", scenario.FileBytesMax>>10)
	}
	var r request
	if err := json.Unmarshal(encoded, &r); err != nil {
		return result, fmt.Errorf("decode the request: %w", err)
	}
	select {
	case s.running <- struct{}{}:
		defer func() { <-s.running }()
	case <-ctx.Done():
		return result, ctx.Err()
	}
	switch r.Op {
	case "catalog":
		result.Catalog = newCatalog()
	case "run":
		result.Run, err = s.run(ctx, r)
	case "play":
		result.Clip, err = s.playClip(ctx, r)
	case "timeline":
		result.Report, err = timelineReport(ctx, r)
	case "history":
		result.Report, err = historyReport(ctx, r)
	case "verdict":
		result.Verdict, err = grade(ctx, r)
	case "check":
		result.Feedback, err = checkTask(ctx, r)
	default:
		err = fmt.Errorf("unknown operation %.40q", r.Op)
	}
	return result, err
}

func checkTask(ctx context.Context, r request) (*course.Feedback, error) {
	for _, lesson := range course.Lessons() {
		for _, task := range lesson.Tasks {
			if task.ID == r.Task {
				return new(task.Check(ctx, r.Text)), nil
			}
		}
	}
	return nil, fmt.Errorf("unknown task %.40q", r.Task)
}
