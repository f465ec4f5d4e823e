package source

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/connectapi"
)

// responsesMax bounds the responses that are kept to recognize repeated requests.
const responsesMax = 64

// response belongs to a request of `odradek connect snapshot`.
type response struct {
	connectapi.SnapshotResponse
	batch int64 // the number of the batch that must commit first
	sent  bool
}

func (s *source) readCommands(ctx context.Context) error {
	if s.signals.commands == nil {
		return nil
	}
	records, _ := s.signals.commands.poll() // ACLs may deny the topic, which the command reports
	for _, r := range records {
		var request connectapi.SnapshotRequest
		if json.Unmarshal(r.Value, &request) != nil || slices.ContainsFunc(s.signals.responses,
			func(r response) bool { return r.ID == request.ID }) {
			continue
		}
		if request.Type == signalExecute {
			if err := s.survey(ctx); err != nil { // a table may have just been created
				return err
			}
		}
		if string(r.Key) != s.task.Connector && !s.capturesAll(request) {
			continue // it is for another connector with the same topic.prefix, or with that name
		}
		kept := s.signals.responses[max(0, len(s.signals.responses)-responsesMax):]
		s.urgent = true
		s.signals.responses = append(kept, response{s.serve(request), s.batches + 1, false})
	}
	return nil
}

func requestSignal(request connectapi.SnapshotRequest) signal {
	parsed := signal{Type: request.Type}
	for _, text := range request.Tables {
		parsed.Tables = append(parsed.Tables, newTablePattern(text))
	}
	return parsed
}

// capturesAll reports whether a request has patterns, and each matches a table.
func (s *source) capturesAll(request connectapi.SnapshotRequest) bool {
	_, unmatched := s.matchTables(requestSignal(request))
	return len(request.Tables) > 0 && unmatched == nil
}

// serve executes a request, but only if each of its patterns matches a table.
func (s *source) serve(request connectapi.SnapshotRequest) connectapi.SnapshotResponse {
	parsed := requestSignal(request)
	tables, err := s.matchTables(parsed)
	if err == nil && request.Type != "" {
		err = s.execute(parsed, tables)
	}
	if err != nil {
		return connectapi.SnapshotResponse{ID: request.ID, Error: err.Error()}
	}
	result := connectapi.SnapshotResponse{ID: request.ID}
	for _, t := range tables {
		result.Tables = append(result.Tables, s.snapshotState(t))
	}
	return result
}

func (s *source) snapshotState(t *table) connectapi.SnapshotState {
	state := connectapi.SnapshotState{Table: t.Name.String(), State: connectapi.Running}
	if len(t.Jobs) == 0 {
		state.State, state.Rows = connectapi.SnapshotIdle, t.lastRows
		return state
	}
	// The causes can quote rows, which the readers of the topic may not be allowed to see.
	if cmp.Or(s.faults[t.snapshotPart()], s.faults[t.capturePart()]) != "" ||
		slices.Contains(s.task.Suspended, t.part()) ||
		t.stopped && !slices.Contains(s.signals.requested, t) {
		state.State = connectapi.Failed
	} else if t.Jobs[0].Paused {
		state.State = connectapi.Paused
	}
	if state.Rows = t.Jobs[0].Rows; t.blocking != nil {
		state.Rows = t.blocking.sent
	}
	return state
}

// respond sends the responses whose batches have committed.
func (s *source) respond() {
	for i := range s.signals.responses {
		if r := &s.signals.responses[i]; !r.sent && r.batch <= s.commits {
			r.sent = true
			value, _ := json.Marshal(r.SnapshotResponse) // cannot fail for these types
			record := kgo.SliceRecord(value)
			s.signals.commands.TryProduce(s.lifetime, record, func(_ *kgo.Record, err error) {
				if err != nil && s.lifetime.Err() == nil {
					s.logger.Warn("cannot respond to a snapshot request", "error", err)
				}
			})
		}
	}
}
