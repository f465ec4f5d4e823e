package cases

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

// transactionCases test the transactional producers of sarama and confluent-kafka, and the takeover
// of a log directory to which Apache Kafka has written transactions.
func transactionCases() []suite.Case {
	return append(transactionClientCases(), transactionTakeoverCases()...)
}

// transactionClientCases use each client's transactional producer for four transactions. Each
// writes one record and commits an offset for a group that is named after the transactional ID:
//
//	value        offset  outcome
//	"committed"  1       committed
//	"aborted"    2       aborted
//	"fenced"     3       fenced by a second producer while open; its commit must fail
//	"last"       4       committed by the second producer
func transactionClientCases() (all []suite.Case) {
	for _, name := range []string{"sarama", "confluent-kafka"} {
		all = append(all, suite.Case{Name: "transactions/" + name,
			Run: func(ctx context.Context, s *suite.Suite) error {
				programs, err := s.MemberPrograms(ctx)
				if err != nil {
					return err
				}
				at := slices.IndexFunc(programs, func(p *clients.MemberProgram) bool { return p.Name == name })
				if at < 0 {
					return fmt.Errorf("%w: %s is unavailable", suite.ErrSkip, name)
				}
				topic, err := s.CreateTopic(ctx, 1)
				if err != nil {
					return err
				}
				words := slices.Concat(programs[at].TransactionCommand, []string{s.Bootstrap, topic, topic})
				if _, err := tools.Output(ctx, nil, words[0], words[1:]...); err != nil {
					return err
				}
				return checkTransactionOutcomes(ctx, s, topic)
			}})
	}
	return all
}

// checkTransactionOutcomes checks that only the first and the last transaction took effect.
func checkTransactionOutcomes(ctx context.Context, s *suite.Suite, topic string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(s.Bootstrap), kgo.ConsumeTopics(topic),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var got []string
	for !slices.Contains(got, "last") {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("after %q: %w", got, err)
		}
		fetches.EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	offsets, err := kadm.NewClient(client).FetchOffsets(kadm.RequireStable(ctx), topic)
	if err != nil {
		return err
	}
	offset, _ := offsets.Lookup(topic, 0)
	if len(got) != 2 || got[0] != "committed" || offset.At != 4 {
		return fmt.Errorf("a reader gets %q, and the group's offset is %d", got, offset.At)
	}
	return nil
}
