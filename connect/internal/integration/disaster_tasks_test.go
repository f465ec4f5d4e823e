package integration

import (
	"context"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/worker"
)

// feed is a source that writes a record to each topic whose name it receives.
type feed chan string

func (f feed) Poll(ctx context.Context) (connect.Batch, error) {
	select {
	case topic := <-f:
		offset := connect.SourceOffset{
			Partition: map[string]any{"topic": topic}, Offset: map[string]any{"written": true}}
		return connect.Batch{Records: []connect.Record{{Topic: topic, Value: data.Value{Data: "a"}}},
			Offsets: []connect.SourceOffset{offset}}, nil
	case <-ctx.Done():
		return connect.Batch{}, ctx.Err()
	}
}

func (feed) Close() error { return nil }

// A restore by version 0.4 leaves the records, empty worker topics and no ancestry.
func TestTasksWithoutOffsetsWarnOnlyOfOlderRecords(t *testing.T) {
	s := newDisasterSite(t)
	s.CreateTopic("new", 1)
	s.CreateTopic("old", 1)
	s.produce("old", "a")
	feeds := []feed{make(feed, 1), make(feed, 1)}
	opened := make(chan struct{}, 100)
	open := func(_ context.Context, task *connect.Task) (connect.Source, error) {
		opened <- struct{}{}
		return feeds[task.Index], nil
	}
	p := s.spawn(func(ctx context.Context, config worker.Config) error {
		config.Plugins = []connect.Plugin{{Name: "feed", OpenSource: open,
			Tasks: func(connect.Config, int) int { return len(feeds) }}}
		settings := []string{"connector.class=feed", "tasks.max=2", "value.converter=string"}
		return worker.RunConnector(ctx, config, settingsOf(settings), nil)
	})
	for range feeds {
		<-opened
	}
	feeds[0] <- "new"
	s.expect("new", "a")
	feeds[1] <- "new"
	s.expect("new", "a a")
	feeds[1] <- "old"
	s.expect("old", "a a")
	for topic, want := range map[string]bool{"new": false, "old": true} {
		warned := strings.Contains(p.log.String(), `repeats records" connector=in task=1 topic=`+topic)
		if warned != want {
			t.Errorf("a warning about topic %s: got %v, want %v", topic, warned, want)
		}
	}
}
