package engine_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/testing/suite"
	"odradek/streams"
	"odradek/streams/internal/engine"
)

func TestTimeOrder(t *testing.T) {
	scenarios(t, map[string]func(*fixture){
		"exactly once":  func(f *fixture) { joinBacklog(f, streams.Config{Threads: 2}) },
		"at least once": func(f *fixture) { joinBacklog(f, streams.Config{AtLeastOnce: true}) },
		"stuck writer":  stuckWriter,
		"arrival order": arrivalOrder,
	})
}

// movedTableJoin joins "lines" with a table that passes through load and a repartition topic.
func movedTableJoin(f *fixture, load func(string) (string, error)) *streams.Topology {
	f.succeed(f.admin.CreateTopic(f.Context(), 3, 1, nil, "rows"))
	t := streams.NewTopology("app")
	lines := from(t, "lines")
	rows := streams.TryMapValues(from(t, "rows"), load).WithCodecs(streams.String, streams.String).
		Repartition("moved", 0).ToTable("rows")
	streams.LeftJoinTable(lines, rows, "join", func(line string, row *string) string {
		return fmt.Sprint(row != nil && *row == line)
	}).To("out", streams.String, streams.String)
	rows.ToStream().To("updates", streams.String, streams.String)
	return t
}

// Each line has the same timestamp as the version of the row that it must find.
func joinBacklog(f *fixture, config streams.Config) {
	topology := movedTableJoin(f, func(row string) (string, error) { return row, nil })
	var records []*kgo.Record
	start := time.Now().Add(-time.Hour)
	for i := range 200 {
		for _, topic := range []string{"rows", "lines"} {
			records = append(records, &kgo.Record{Topic: topic, Key: fmt.Append(nil, i%20),
				Value: fmt.Append(nil, i), Timestamp: start.Add(time.Duration(i) * time.Second)})
		}
	}
	suite.NoError(f, f.client.ProduceSync(f.Context(), records...).FirstErr())
	f.start(topology, config)
	for _, r := range f.read("out", 200) {
		if string(r.Value) != "true" {
			f.Fatalf("the line of %v has missed its row", r.Timestamp)
		}
	}
	if headers := f.read("updates", 1)[0].Headers; len(headers) > 0 {
		f.Errorf("the output has the headers %v", headers)
	}
}

func stuckWriter(f *fixture) {
	outage := errors.New("unavailable")
	var s steppedEngine
	s.start(f, movedTableJoin(f, func(row string) (string, error) {
		return row, streams.Transient(outage)
	}))
	f.produce("rows", "key", "1")
	f.produce("lines", "key", "1")
	s.until("the wait", func(v *engine.View) bool {
		return v.Retries > 2 && slices.ContainsFunc(v.Tasks, func(t engine.TaskStatus) bool {
			return strings.Contains(t.WaitingFor, "which writes topic app-moved-repartition")
		})
	})
	outage = nil
	s.process(3)
	if string(f.read("out", 1)[0].Value) != "true" {
		f.Error("the line has missed its row")
	}
	var commits, quietSteps int64
	s.until("the commits to end", func(v *engine.View) bool {
		quietSteps++
		if v.Commits != commits {
			commits = v.Commits
			quietSteps = 0
		}
		return quietSteps == 5
	})
}

func arrivalOrder(f *fixture) {
	topology := movedTableJoin(f, func(string) (string, error) {
		return "", streams.Transient(errors.New("unavailable"))
	})
	f.produce("rows", "key", "1")
	f.produce("lines", "key", "1")
	f.start(topology, streams.Config{ArrivalOrder: true})
	if string(f.read("out", 1)[0].Value) != "false" {
		f.Error("the line has found a row that was never loaded")
	}
}
