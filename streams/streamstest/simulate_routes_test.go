package streamstest_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

// unreliableRouter counts clicks, calls a service, and writes each user's counts to a topic of
// their own. The service fails at first for counts that end in 7, and always for the key "down".
func unreliableRouter(coalesce bool, down error) *streams.Topology {
	t, text := streams.NewTopology("app"), streams.String
	counts := streams.From(t, "clicks", text, text).GroupByKey().Count("counts")
	if coalesce {
		counts = counts.Coalesce()
	}
	calls := map[string]int{}
	label := func(user string, n int64) (string, string) { return user, fmt.Sprint(user, n) }
	call := func(value string) (string, error) {
		if calls[value]++; value == "down1" {
			return "", down
		} else if value[len(value)-1] == '7' && calls[value] <= 4 {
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
	suite.LongOnly(t)
	t.Parallel()
	text, users, outage := streams.String, []string{"a", "b", "c"}, errors.New("outage")
	input := func(r *streamstest.Run) {
		clicks := []streams.Record[string, string]{{Key: "down"}}
		for i := range 30 * len(users) {
			clicks = append(clicks, streams.Record[string, string]{Key: users[i%len(users)]})
		}
		streamstest.Produce(r, "clicks", text, text, clicks...)
	}
	for _, test := range []struct {
		coalesce bool
		retryFor time.Duration
		down     error
	}{
		{false, 0, outage},
		{true, 0, outage},
		// Whether a fifth call happens within this limit depends on faults and on immediate retries.
		{false, 100 * time.Millisecond, streams.Transient(outage)},
		{true, 100 * time.Millisecond, streams.Transient(outage)},
	} {
		streamstest.Simulate(t, streamstest.Simulation{
			Seeds: 2, Input: input,
			Topology: func() *streams.Topology { return unreliableRouter(test.coalesce, test.down) },
			OnError:  streams.ErrorPolicy{DeadLetterTopic: "dead", RetryFor: test.retryFor},
			Check: func(r *streamstest.Run) error {
				dead := map[string]int{}
				for _, letter := range streamstest.Consume(r, "dead", text, text) {
					dead[letter.Key]++
				}
				if dead["down"] != 1 || test.retryFor == 0 && len(dead) > 1 {
					return fmt.Errorf("the dead letters are %v", dead)
				}
				for _, user := range users {
					if err := checkRoutedCounts(r, user, test.coalesce, dead[user]); err != nil {
						return err
					}
				}
				return nil
			},
		})
	}
}

// checkRoutedCounts checks that a user's topic has each count once and in order. Without Coalesce,
// a dead-lettered click is not counted. With it, any update but the last may be missing.
func checkRoutedCounts(r *streamstest.Run, user string, coalesce bool, dead int) error {
	got := streamstest.Consume(r, "user-"+user, streams.String, streams.String)
	rest, last, valid := got, 30, true
	if !coalesce {
		last -= dead
	}
	for n := 1; n <= last; n++ {
		if len(rest) > 0 && rest[0].Value == fmt.Sprint(user, n) {
			rest = rest[1:]
		} else if n == last || !coalesce {
			valid = false
		}
	}
	if !valid || len(rest) > 0 {
		return fmt.Errorf("user %s has %d dead letters and the counts %v", user, dead, got)
	}
	return nil
}
