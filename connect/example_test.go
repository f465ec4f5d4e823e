package connect_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
)

// wordSource emits one word per poll. Its offset is the index of the next word.
type wordSource struct {
	words []string
	next  int64
}

func (s *wordSource) partition() map[string]any { return map[string]any{"list": "words"} }

func (s *wordSource) Poll(ctx context.Context) (connect.Batch, error) {
	if s.next >= int64(len(s.words)) {
		<-ctx.Done()
		return connect.Batch{}, ctx.Err()
	}
	record := connect.Record{Topic: "words", Value: data.Value{Data: s.words[s.next]}}
	s.next++
	offset := connect.SourceOffset{Partition: s.partition(), Offset: map[string]any{"next": s.next}}
	return connect.Batch{Records: []connect.Record{record}, Offsets: []connect.SourceOffset{offset}},
		nil
}

func (s *wordSource) Close() error { return nil }

// A source returns records together with the offset that follows them, and continues from the
// committed offset when it is opened again. The loop stands in for the worker.
func ExampleSource() {
	plugin := connect.Plugin{
		Name:     "words",
		Settings: []connect.Setting{{Name: "words", Type: connect.List, Required: true}},
		OpenSource: func(_ context.Context, task *connect.Task) (connect.Source, error) {
			s := &wordSource{words: task.Config.List("words")}
			s.next, _ = task.Offset(s.partition())["next"].(int64) // 0 for a new connector
			return s, nil
		},
	}
	task, err := plugin.NewTask("example", map[string]string{"words": "one,two,three"})
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	for range 2 {
		source, err := plugin.OpenSource(ctx, task)
		if err != nil {
			log.Fatal(err)
		}
		batch, err := source.Poll(ctx)
		if err = errors.Join(err, source.Close()); err != nil {
			log.Fatal(err)
		}
		fmt.Println(batch.Records[0].Value.Data, batch.Offsets[0].Offset)
		task.Offsets = batch.Offsets // the commit
	}
	// Output:
	// one map[next:1]
	// two map[next:2]
}

// printSink buffers a line for each record, and prints the lines when it is flushed.
type printSink struct {
	task  *connect.Task
	lines strings.Builder
}

func (s *printSink) Write(_ context.Context, records []connect.SinkRecord) error {
	for _, record := range records {
		if text, ok := record.Value.Data.(string); ok {
			fmt.Fprintf(&s.lines, "%s: %s\n", record.Origin, text)
		} else if err := s.task.Reject(record, errors.New("the value is not a string")); err != nil {
			return err
		}
	}
	return nil
}

func (s *printSink) Flush(context.Context) error {
	_, err := fmt.Print(s.lines.String())
	s.lines.Reset()
	return err
}

func (s *printSink) Close() error { return nil }

// A sink may buffer records until Flush, after which the worker commits their offsets. It passes a
// record that it can never write to Task.Reject.
func ExampleSink() {
	plugin := connect.Plugin{
		Name: "print",
		OpenSink: func(_ context.Context, task *connect.Task) (connect.Sink, error) {
			return &printSink{task: task}, nil
		},
	}
	task, err := plugin.NewTask("example", nil)
	if err != nil {
		log.Fatal(err)
	}
	task.Reject = func(record connect.SinkRecord, cause error) error { // errors.tolerance=all
		fmt.Printf("skipped %s: %v\n", record.Origin, cause)
		return nil
	}
	ctx := context.Background()
	sink, err := plugin.OpenSink(ctx, task)
	if err != nil {
		log.Fatal(err)
	}
	var records []connect.SinkRecord
	for offset, value := range []any{"paid", int64(7), "shipped"} {
		records = append(records, connect.SinkRecord{
			Record: connect.Record{Topic: "orders", Value: data.Value{Data: value}},
			Origin: connect.Origin{
				TopicPartition: connect.TopicPartition{Topic: "orders"}, Offset: int64(offset)},
		})
	}
	if err := errors.Join(sink.Write(ctx, records), sink.Flush(ctx), sink.Close()); err != nil {
		log.Fatal(err)
	}
	// Output:
	// skipped orders-0 offset 1: the value is not a string
	// orders-0 offset 0: paid
	// orders-0 offset 2: shipped
}

// Settings declare types, defaults and supported values. NewConfig reports every invalid key.
func ExampleNewConfig() {
	settings := []connect.Setting{
		{Name: "url", Required: true, Doc: "The endpoint to write to."},
		{Name: "timeout.ms", Type: connect.Long, Default: "30000"},
		{Name: "format", Values: []string{"json", "text"}, Default: "json"},
		{Name: "headers.", Prefix: true},
	}
	config, err := connect.NewConfig(settings,
		map[string]string{"url": "https://example.com", "format": "TEXT", "headers.Team": "billing"})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(config.Duration("timeout.ms"), config.String("format"), config.Prefixed("headers."))

	_, err = connect.NewConfig(settings, map[string]string{"timeout.ms": "soon"})
	fmt.Println(err)
	// Output:
	// 30s text map[Team:billing]
	// url: a value is required
	// timeout.ms: must be a 64-bit integer
}
