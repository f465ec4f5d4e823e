package source

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/connectapi"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/replication"
)

const (
	// cursorField is the offset's field with the position in the signal topic.
	cursorField = "signals"
	// jobsMax bounds the snapshots with different conditions that wait for one table.
	jobsMax = 100
)

// signals holds the channels on which a running connector receives requests.
type signals struct {
	topic, commands *signalTopic // either may be nil
	cursor          signalCursor
	responses       []response
	// requested has the tables for which skipRejected is due.
	requested []*table
}

func (s *source) openSignals(offset map[string]any) (err error) {
	for _, channel := range s.signalChannels {
		if channel != "source" && channel != "kafka" {
			s.logger.Warn("a signal channel is not read; use `odradek connect snapshot`", "name", channel)
		}
	}
	if offset["incremental_snapshot_collections"] != nil {
		s.logger.Warn("Debezium's incremental snapshot is not continued; request it again")
	}
	options := s.task.ClientOptions
	if len(options) == 0 {
		return nil
	}
	s.signals.commands, err = openSignalTopic(
		options, connectapi.SnapshotTopic, kgo.NewOffset().AtEnd(), s.task.Connector, s.events.Prefix)
	if err != nil || s.signalTopic == "" {
		return err
	}
	stored, _ := offset[cursorField].(string)
	if json.Unmarshal([]byte(stored), &s.signals.cursor) != nil && offset != nil {
		// Debezium, whose offsets these may be, has processed the older signals.
		s.signals.cursor, s.urgent = signalCursor{Since: time.Now().UnixMilli()}, true
	}
	s.signals.topic, err = openSignalTopic(
		options, s.signalTopic, kgo.NewOffset().AtStart(), s.events.Prefix)
	return err
}

func (s *signals) close() {
	for _, topic := range []*signalTopic{s.topic, s.commands} {
		if topic != nil {
			topic.Close()
		}
	}
}

func (s *source) readSignals(ctx context.Context) error {
	if s.signals.topic != nil {
		records, err := s.signals.topic.poll()
		if err != nil {
			s.warnOnce("cannot read the signal topic", "topic", s.signalTopic, "error", err.Error())
		}
		for _, r := range records {
			if s.signals.cursor.advance(r) {
				parsed, invalid := parseSignalRecord(r.Value)
				if err := s.obey(ctx, fmt.Sprint("offset ", r.Offset), parsed, invalid); err != nil {
					return err
				}
			}
		}
	}
	if err := s.readCommands(ctx); err != nil {
		return err
	}
	requested := s.signals.requested
	s.signals.requested = nil
	return s.skipRejected(ctx, requested)
}

func (s *source) isSignalTable(name catalog.Name) bool {
	return s.signalTable != "" && strings.EqualFold(name.String(), s.signalTable)
}

// obeyRow handles a row of the signal table, whose first columns are an ID, a type and data.
func (s *source) obeyRow(ctx context.Context, row []replication.Cell) error {
	if len(row) < 3 {
		s.warnOnce("the signal table needs the columns id, type and data", "table", s.signalTable)
		return nil
	} else if strings.HasPrefix(row[1].Text, "snapshot-window-") { // a watermark of Debezium
		return nil
	}
	parsed, invalid := parseSignal(row[1].Text, row[2].Text)
	return s.obey(ctx, row[0].Text, parsed, invalid)
}

// obey executes a signal, or logs why it is invalid.
func (s *source) obey(ctx context.Context, id string, parsed signal, invalid error) error {
	if s.urgent = true; invalid == nil {
		if err := s.survey(ctx); err != nil { // a table may have just been created
			return err
		}
		tables, unmatched := s.matchTables(parsed)
		invalid = errors.Join(unmatched, s.execute(parsed, tables))
	}
	if invalid != nil {
		s.logger.Warn("a signal was not fully executed", "signal", id, "cause", invalid)
	}
	return nil
}

// matchTables returns the tables that a signal names or, if it names none, those that have jobs.
func (s *source) matchTables(parsed signal) (tables []*table, unmatched error) {
	used := map[string]bool{}
	for _, t := range s.sortedTables() {
		if t.current == nil || !t.current.Published || !s.captures(t.Name, t.Root) {
			continue
		}
		matches := len(parsed.Tables) == 0 && len(t.Jobs) > 0 && parsed.Type != signalExecute
		for _, pattern := range parsed.Tables {
			if pattern.matches(t.Name, t.Root) {
				matches, used[pattern.Text] = true, true
			}
		}
		if matches {
			tables = append(tables, t)
		}
	}
	for _, pattern := range parsed.Tables {
		if !used[pattern.Text] {
			unmatched = errors.Join(unmatched, fmt.Errorf("%s matches no captured table; use SCHEMA.TABLE "+
				"of a table that is in the include lists and in the publication", pattern.Text))
		}
	}
	return tables, unmatched
}

func (s *source) execute(parsed signal, tables []*table) (err error) {
	switch parsed.Type {
	case signalLog:
		s.logger.Info("received a log signal", "message", parsed.Message)
		return nil
	case signalExecute:
		if len(parsed.Tables) == 0 {
			return errors.New("data-collections is empty")
		}
	case signalStop, signalPause, signalResume:
	default:
		return fmt.Errorf("the type %q is unknown", parsed.Type)
	}
	for _, t := range tables {
		switch {
		case parsed.Type == signalExecute && len(t.Jobs) >= jobsMax:
			err = fmt.Errorf("table %s already has %d unfinished snapshots", t.Name, jobsMax)
		case parsed.Type == signalExecute:
			condition := parsed.conditionFor(t.Name, t.Root)
			s.enqueue(t, snapshotJob{Reason: "requested", Requested: true, Blocking: parsed.blocking(),
				Condition: condition, Surrogate: parsed.Surrogate})
			t.Stale = t.Stale && condition != ""
			s.reportStale(t)
			s.report(t.snapshotPart(), nil)
			s.signals.requested = append(s.signals.requested, t)
		case t.blocking != nil:
			err = fmt.Errorf("table %s is in a blocking snapshot, which cannot be interrupted", t.Name)
		case parsed.Type == signalStop:
			s.cancelJobs(t)
		default:
			for _, job := range t.Jobs {
				job.Paused, s.touched[t.Name] = parsed.Type == signalPause, true
			}
		}
	}
	s.logger.Info("received a signal", "type", parsed.Type, "tables", len(tables))
	return err
}
