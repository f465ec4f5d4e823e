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
