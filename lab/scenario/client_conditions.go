package scenario

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
)

func clientConditions() []*Form {
	return slices.Concat(productionConditions(), consumptionConditions(), clientStateConditions())
}

func productionConditions() []*Form {
	return selecting("producer", []*Form{
		{Name: "sent", Example: "sent == 3", Summary: "The records passed to producers."},
		{Name: "acknowledged", Example: "acknowledged alice == 3",
			Summary: "The records that their producer reported as successful. With acks=0, it does so " +
				"on sending them."},
		{Name: "failed", Example: "failed == 0",
			Summary: "The records that ended with an error, and were certainly not written."},
		{Name: "unknown", Example: "unknown == 0",
			Summary: "The records that ended with an error, but may have been written."},
		{Name: "pending", Example: "pending == 0", Summary: "The records without an outcome yet."},
		{Name: "retries", Example: "retries > 0", Summary: "Each record's attempts after its first."},
		{Name: "lost", Example: "lost orders-0 == 0",
			Summary: "The acknowledged records that the leader's log lacks, other than by compaction " +
				"or retention. A transactional record counts only if its commit was acknowledged, and " +
				"then also if the log has aborted it. The count is unknown while a partition has no " +
				"running leader."},
		{Name: "duplicated", Example: "duplicated == 0",
			Summary: "The extra copies of records in the leaders' logs, outside aborted transactions."},
		{Name: "reordered", Example: "reordered == 0",
			Summary: "The records that follow one in the log that their producer sent later."},
		{Name: "aborted", Example: "aborted == 0",
			Summary: "The records of aborted transactions in the leaders' logs."},
		{Name: "unavailability", Yields: Time, Example: "unavailability < 15s",
			Summary: "The total time for which a partition kept a producer without acknowledgements, " +
				"counting the periods of at least outage-threshold and those with a failure."},
		{Name: "longest-stall", Yields: Time, Example: "longest-stall < 5s",
			Summary: "The longest time for which a partition kept a producer without acknowledgements."},
		{Name: "latency-p50", Yields: Time, Example: "latency-p50 < 20ms",
			Summary: "The median time from sending a record to its acknowledgement."},
		{Name: "latency-p99", Yields: Time, Example: "latency-p99 < 1s",
			Summary: "The 99th percentile of the time from sending a record to its acknowledgement."},
		{Name: "latency-max", Yields: Time, Example: "latency-max alice < 1s",
			Summary: "The longest time from sending a record to its acknowledgement."},
	})
}

func consumptionConditions() []*Form {
	return selecting("consumer", []*Form{
		{Name: "consumed", Example: "consumed bob == 3",
			Summary: "The records that consumers have processed, including redeliveries."},
		{Name: "redelivered", Example: "redelivered g == 0",
			Summary: "How often a group, or a consumer without one, has processed a record again."},
		{Name: "skipped", Example: "skipped g == 0",
			Summary: "The records that a group, or a consumer without one, has passed without " +
				"processing, also by seek or reset=latest."},
	})
}

// selecting gives measures an argument that restricts them to a client of the given kind, a topic
// or a partition. Its value is KIND:NAME.
func selecting(client string, forms []*Form) []*Form {
	summary := "only this producer, topic or partition"
	if client == "consumer" {
		summary = "only this consumer, group, topic or partition"
	}
	parse := func(text string, scope *Scope) (string, error) {
		return parseSelector(text, client, scope)
	}
	for _, form := range forms {
		form.Args = []Field{{Name: "of", Type: Type{"NAME", parse}, Optional: true, Summary: summary}}
		if form.Yields == 0 {
			form.Yields = Number
		}
	}
	return forms
}

func parseSelector(text, client string, scope *Scope) (string, error) {
	names := map[string][]string{
		"topic":     sortedKeys(scope.Topics),
		"partition": scope.partitionNames(),
	}
	names[client] = slices.DeleteFunc(sortedKeys(scope.Clients), func(name string) bool {
		return scope.Clients[name].Name != client
	})
	if client == "consumer" {
		names["group"] = scope.Groups()
	}
	var known, matches []string
	for _, kind := range sortedKeys(names) {
		known = append(known, names[kind]...)
		if name := strings.TrimPrefix(text, kind+":"); slices.Contains(names[kind], name) {
			matches = append(matches, kind+":"+name)
		}
	}
	switch len(matches) {
	case 0:
		return "", Unknown(client+" or topic", text, known)
	case 1:
		return matches[0], nil
	}
	return "", fmt.Errorf("%s is ambiguous; write %s", text, strings.Join(matches, " or "))
}

func clientStateConditions() []*Form {
	consumer := []Field{consumerArg}
	clientOrAdmin := withSynonyms(clientArg.Type, map[string]string{"admin": "admin"})
	return []*Form{
		{Name: "read", Args: consumer, Yields: Sequence, Example: "read bob == a,b,c",
			Summary: "All values that a consumer has processed, across restarts. A tombstone is null."},
		{Name: "polled", Args: consumer, Yields: Sequence, Example: "polled bob == none",
			Summary: "The values of a consumer's last poll."},
		{Name: "position", Args: []Field{consumerArg, partitionArg}, Yields: Number,
			Example: "position bob orders-0 == 3", Summary: "The next offset that a consumer reads."},
		{Name: "assignment", Args: consumer, Yields: Set, Values: PartitionName,
			Example: "assignment bob == orders-0",
			Summary: "The partitions that a consumer believes it owns."},
		{Name: "truncations", Args: consumer, Yields: Number, Example: "truncations bob == 0",
			Summary: "How often a consumer has found that a new leader lacks what it had read."},
		{Name: "end-offset", Args: []Field{clientArg}, Yields: Number, Example: "end-offset bob == 3",
			Summary: "The result of a client's last end-offset statement."},
		{Name: "error", Args: []Field{{Name: "client", Type: clientOrAdmin}}, Yields: Word,
			Values: Type{"ERROR", parseErrorName}, Example: "error alice == NOT_ENOUGH_REPLICAS",
			Summary: "The latest error since the last statement of a client, or of admin, began."},
	}
}

// parseErrorName accepts the names of Kafka's error codes, and of the errors that clients raise.
func parseErrorName(text string, _ *Scope) (string, error) {
	const codeMax = 200
	names := []string{"LOG_TRUNCATION", "NO_OFFSET_FOR_PARTITION", "TRANSACTION_ABORTED"}
	for code := kafka.ErrUnknownServerError; code < codeMax; code++ {
		if name := code.String(); code != kafka.None && !strings.HasPrefix(name, "ERROR_") {
			names = append(names, name)
		}
	}
	if name := strings.ToUpper(text); slices.Contains(names, name) {
		return name, nil
	}
	return "", Unknown("error", text, names)
}
