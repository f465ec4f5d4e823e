package streamstest_test

import (
	"errors"
	"fmt"
	"strconv"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

// unreliableRouter counts clicks, calls a service that fails at first for some counts and always
// for the key "down", and writes each user's counts to a topic of their own.
func unreliableRouter(coalesce bool) *streams.Topology {
	t, text := streams.NewTopology("app"), streams.String
	counts := streams.From(t, "clicks", text, text).GroupByKey().Count("counts")
	if coalesce {
		counts = counts.Coalesce()
	}
	calls := map[string]int{}
	label := func(user string, n int64) (string, string) { return user, fmt.Sprint(user, n) }
	call := func(value string) (string, error) {
		if calls[value]++; value == "down1" || value[len(value)-1] == '7' && calls[value] <= 4 {
			return "", streams.Transient(errors.New("outage"))
		}
		return value, nil
	}
	streams.TryMapValues(streams.Map(counts.ToStream(), label), call).
		ToWith(streams.Destination[string, string]{
			TopicFor:  func(r streams.Record[string, string]) string { return "user-" + r.Key },
			Partition: func(_, _ string, partitions int32) int32 { return partitions - 1 },
		}, text, text)
	return t
}

func TestSimulateRetriesAndRoutes(t *testing.T) {
	t.Parallel()
	text, users := streams.String, []string{"a", "b", "c"}
	for _, coalesce := range []bool{false, true} {
		streamstest.Simulate(t, streamstest.Simulation{
			Seeds:    2,
			Topology: func() *streams.Topology { return unreliableRouter(coalesce) },
			OnError:  streams.ErrorPolicy{DeadLetterTopic: "dead", RetryFor: 2 * time.Second},
			Input: func(r *streamstest.Run) {
				clicks := []streams.Record[string, string]{{Key: "down"}}
				for i := range 30 * len(users) {
					clicks = append(clicks,
						streams.Record[string, string]{Key: users[i%len(users)], Value: strconv.Itoa(i)})
				}
				streamstest.Produce(r, "clicks", text, text, clicks...)
			},
			Check: func(r *streamstest.Run) error {
				// A fault may delay a retry beyond RetryFor, so any user can have dead letters.
				dead := map[string]int{}
				for _, letter := range streamstest.Consume(r, "dead", text, text) {
					dead[letter.Key]++
				}
				for _, user := range users {
					got := streamstest.Consume(r, "user-"+user, text, text)
					complete := coalesce || len(got)+dead[user] == 30
					if !complete || len(got) == 0 || got[len(got)-1].Value != user+"30" {
						return fmt.Errorf("user %s has the counts %v", user, got)
					}
				}
				if dead["down"] != 1 {
					return fmt.Errorf("the dead letters are %v", dead)
				}
				return nil
			},
		})
	}
}
