package cases

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/suite"
)

// basicCases check that each client that s has found reads what every other client wrote, with
// every codec. They also cover Kafka's Java tools, admin commands, start positions and fetch
// sessions.
func basicCases(s *suite.Suite) []suite.Case {
	var all []suite.Case
	lines := suite.ExampleLines()
	for _, producer := range s.Clients {
		for _, codec := range producer.Codecs() {
			all = append(all, linesCase(producer, codec, lines))
		}
	}
	for _, producer := range s.RecordClients() {
		all = append(all, recordsCase(producer))
	}
	return slices.Concat(all, javaCases(), adminCases(), positionCases(), sessionCases())
}

// linesCase writes a file with one client and reads it with all of them.
func linesCase(producer clients.Client, codec string, lines []byte) suite.Case {
	return suite.Case{Name: "lines/" + producer.Name() + "/" + codec,
		Run: func(ctx context.Context, s *suite.Suite) error {
			return exchange(ctx, s, producer, s.Clients, codec, lines)
		}}
}

// exchange writes lines with one client, and reads them with others.
func exchange(
	ctx context.Context, s *suite.Suite, producer clients.Client, consumers []clients.Client,
	codec string, lines []byte,
) error {
	topic, err := s.CreateTopic(ctx, 1)
	if err != nil {
		return err
	}
	file, err := s.WriteFile("lines", lines)
	if err != nil {
		return err
	}
	if err := producer.Produce(ctx, topic, codec, file); err != nil {
		return fmt.Errorf("produce: %w", err)
	}
	for _, consumer := range consumers {
		if !slices.Contains(consumer.Codecs(), codec) {
			continue
		}
		var got bytes.Buffer
		err := consumer.Consume(ctx, topic, &got)
		if err == nil {
			err = suite.Equal(got.Bytes(), lines)
		}
		if err != nil {
			return fmt.Errorf("read with %s: %w", consumer.Name(), err)
		}
	}
	return nil
}

// exampleRecords returns records with null and empty fields, non-ASCII text and headers. None has
// both a null and an empty field, because kcat cannot write such a record.
func exampleRecords() []clients.Record {
	return []clients.Record{
		{Key: new("k"), Value: new("v")},
		{Key: new("k"), Value: nil},
		{Key: nil, Value: new("no key")},
		{Key: new("empty value"), Value: new("")},
		{Key: new(""), Value: new("empty key")},
		{Key: new("ключ"), Value: new("värde"), Headers: [][2]string{{"h", "1"}, {"h", "2"}}},
		{Key: new("header"), Value: new("x"), Headers: [][2]string{{"trace", "é"}}},
	}
}

// recordsCase writes records with one client and reads them with all.
func recordsCase(producer clients.RecordClient) suite.Case {
	return suite.Case{Name: "records/" + producer.Name(),
		Run: func(ctx context.Context, s *suite.Suite) error {
			topic, err := s.CreateTopic(ctx, 1)
			if err != nil {
				return err
			}
			want := exampleRecords()
			if err := producer.ProduceRecords(ctx, topic, want); err != nil {
				return fmt.Errorf("produce: %w", err)
			}
			for _, consumer := range s.RecordClients() {
				got, err := consumer.ConsumeRecords(ctx, topic)
				if err == nil {
					err = equalRecords(got, want)
				}
				if err != nil {
					return fmt.Errorf("read with %s: %w", consumer.Name(), err)
				}
			}
			return nil
		}}
}

func equalRecords(got, want []clients.Record) error {
	if len(got) != len(want) {
		return fmt.Errorf("%d records, want %d", len(got), len(want))
	}
	for i := range want {
		if got[i].String() != want[i].String() {
			return fmt.Errorf("record %d: got %s, want %s", i, got[i], want[i])
		}
	}
	return nil
}
