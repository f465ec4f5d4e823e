package streams_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

// A lookup in a service that is unavailable at first.
func ExampleTransient() {
	outages := 2
	lookUp := func(ctx context.Context, user string) (string, error) {
		if outages--; outages >= 0 {
			return "", streams.Transient(errors.New("503 Service Unavailable"))
		}
		return user + "@example.com", ctx.Err()
	}
	t, text := streams.NewTopology("mailer"), streams.String
	streams.TryMapValuesContext(streams.From(t, "users", text, text), lookUp).To("mail", text, text)

	policy := streams.ErrorPolicy{RetryFor: time.Minute, DeadLetterTopic: "failed"}
	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{OnError: policy})
	streamstest.Input(d, "users", text, text).Pipe("1", "ada")
	fmt.Println(streamstest.Output(d, "mail", text, text).ReadValues(), d.Counters().Retries)
	// Output: [ada@example.com] 2
}

// Partition 0 is reserved for urgent orders.
func ExampleStream_ToWith() {
	t, text := streams.NewTopology("dispatch"), streams.String
	streams.From(t, "orders", text, text).ToWith(streams.Destination[string, string]{
		Topic: "jobs",
		Partition: func(key, priority string, partitions int32) int32 {
			if priority == "urgent" {
				return 0
			}
			return 1 + int32(len(key))%(partitions-1)
		},
	}, text, text)

	config := streamstest.DriverConfig{Partitions: map[string]int32{"jobs": 4}}
	d := streamstest.NewDriver(exampleT{}, t, config)
	orders := streamstest.Input(d, "orders", text, text)
	orders.Pipe("tea", "normal")
	orders.Pipe("milk", "urgent")
	for _, r := range streamstest.Output(d, "jobs", text, text).ReadPartition(0) {
		fmt.Println(r.Key)
	}
	// Output: milk
}

// Each region has a topic of its own.
func ExampleDestination() {
	t, text := streams.NewTopology("dispatch"), streams.String
	streams.From(t, "orders", text, text).ToWith(streams.Destination[string, string]{
		TopicFor: func(r streams.Record[string, string]) string { return "orders-" + r.Key },
	}, text, text)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	orders := streamstest.Input(d, "orders", text, text)
	orders.Pipe("eu", "tea")
	orders.Pipe("us", "milk")
	fmt.Println(streamstest.Output(d, "orders-eu", text, text).ReadValues())
	// Output: [tea]
}

// A processor gives each request a deadline, which a shutdown cuts short.
func ExampleContext_Context() {
	type wordContext = streams.Context[string, string, string]
	translate := func(ctx context.Context, _ string) (string, error) { return "thé", ctx.Err() }
	t, text := streams.NewTopology("translator"), streams.String
	words := streams.From(t, "english", text, text)
	streams.Process(words, "translate", streams.Processor[string, string, string, string]{
		OnRecord: func(c *wordContext, r streams.Record[string, string]) error {
			ctx, cancel := context.WithTimeout(c.Context(), time.Minute)
			defer cancel()
			word, err := translate(ctx, r.Value)
			if err != nil {
				return streams.Transient(err)
			}
			c.Emit(r.Key, word)
			return nil
		},
	}).To("french", text, text)

	d := streamstest.NewDriver(exampleT{}, t, streamstest.DriverConfig{})
	streamstest.Input(d, "english", text, text).Pipe("1", "tea")
	fmt.Println(streamstest.Output(d, "french", text, text).ReadValues())
	// Output: [thé]
}
