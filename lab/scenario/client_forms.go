package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

func clientStatements() []*Form {
	return slices.Concat([]*Form{topicForm()}, producerStatements(), consumerStatements(),
		sharedClientStatements(), transactionStatements(), adminStatements())
}

var (
	producerArg = Field{Name: "producer", Type: ClientName("producer")}
	consumerArg = Field{Name: "consumer", Type: ClientName("consumer")}
	clientArg   = Field{Name: "client", Type: ClientName("client")}
	waitOption  = Field{Name: "wait", Type: Boolean, Default: "true",
		Summary: "false continues with the next line at once"}

	// clientTimeout is long enough that a client cannot flood the simulator with requests.
	clientTimeout = Duration(10*time.Millisecond, TimeMax)
	// topicOrPartition prefers the topic if a name could be both.
	topicOrPartition = Type{"TOPIC", func(text string, scope *Scope) (string, error) {
		topic, _, numbered := SplitPartition(text)
		if scope.Topics[text] == 0 && numbered && scope.Topics[topic] > 0 {
			return parsePartition(text, scope)
		}
		return TopicName.Parse(text, scope)
	}}
)

// withConnectionOptions adds the options that all clients have, and makes all overridable.
func withConnectionOptions(options ...Field) []Field {
	options = append(options,
		Field{Name: "request-timeout", Alias: "request.timeout.ms", Type: clientTimeout, Default: "30s",
			Summary: "how long to wait for one response"},
		Field{Name: "backoff", Alias: "retry.backoff.ms", Type: Duration(time.Millisecond, TimeMax),
			Default: "100ms", Summary: "the pause before a retry, which doubles up to 1s"},
		Field{Name: "metadata-age", Alias: "metadata.max.age.ms", Type: clientTimeout, Default: "5m",
			Summary: "the age at which metadata is refreshed without an error"},
		Field{Name: "bootstrap", Alias: "bootstrap.servers", Type: BrokerName, Default: "broker-1",
			Summary: "the broker that is asked first for metadata"},
		Field{Name: "rack", Alias: "client.rack", Type: Identifier, Summary: "where the client runs"})
	for i := range options {
		options[i].Overridable = true
	}
	return options
}

func sharedClientStatements() []*Form {
	return []*Form{
		{Name: "commit", Args: []Field{clientArg}, Options: []Field{waitOption}, Check: checkCommit,
			Example: "commit bob",
			Summary: "Commits a consumer's positions, or a producer's transaction."},
		{Name: "flush", Args: []Field{clientArg}, Example: "flush alice",
			Summary: "Waits for the end of a client's loads, and for the outcome of all it has started."},
		{Name: "close", Args: []Field{clientArg}, Example: "close bob",
			Summary: "Ends a client cleanly. A producer flushes and aborts its open transaction, and a " +
				"consumer leaves its group. restart starts the client again."},
		{Name: "end-offset", Args: []Field{clientArg, partitionArg}, Example: "end-offset bob orders-0",
			Options: []Field{{Name: "from", Type: BrokerName,
				Summary: "ask this broker once, instead of the leader that the client knows"}},
			Summary: "Has a client read a partition's high watermark with ListOffsets."},
	}
}

func transactionStatements() []*Form {
	args := []Field{producerArg}
	check := func(s *Statement, scope *Scope) error {
		return requireClientOption(scope, s.Get("producer"), "transactional-id")
	}
	return []*Form{
		{Name: "begin", Args: args, Check: check, Example: "begin alice",
			Summary: "Begins a transaction. Once one of its records has failed, it can only be aborted."},
		{Name: "abort", Args: args, Options: []Field{waitOption}, Check: check, Example: "abort alice",
			Summary: "Aborts a transaction."},
		{Name: "send-offsets", Args: []Field{producerArg, consumerArg},
			Check: func(s *Statement, scope *Scope) error {
				if err := check(s, scope); err != nil {
					return err
				}
				return requireClientOption(scope, s.Get("consumer"), "group")
			},
			Example: "send-offsets alice bob",
			Summary: "Adds a consumer's positions to a transaction, which commits them with its records."},
		{Name: "init", Args: args, Check: check, Example: "init alice",
			Summary: "Acquires the transactional ID again, as a producer does at startup. That fences " +
				"its other producers, and aborts its open transaction. A fenced producer needs init or " +
				"restart."},
	}
}

func checkCommit(s *Statement, scope *Scope) error {
	name := s.Get("client")
	if scope.Clients[name].Name == "producer" {
		return requireClientOption(scope, name, "transactional-id")
	}
	return requireClientOption(scope, name, "group")
}

func requireClientOption(scope *Scope, client, option string) error {
	if declaration := scope.Clients[client]; !declaration.Has(option) {
		return fmt.Errorf("%s needs %s=NAME in line %d", client, option, declaration.Line)
	}
	return nil
}

// rejectOptions fails if a statement has an option that would have no effect.
func rejectOptions(s *Statement, reason string, options ...string) error {
	if i := slices.IndexFunc(options, s.Has); i >= 0 {
		return errors.New(options[i] + " has no effect " + reason)
	}
	return nil
}

// withSynonyms extends a type by other spellings of its values.
func withSynonyms(t Type, synonyms map[string]string) Type {
	return Type{t.Name, func(text string, scope *Scope) (string, error) {
		if value, ok := synonyms[strings.ToLower(text)]; ok {
			return value, nil
		}
		return t.Parse(text, scope)
	}}
}
