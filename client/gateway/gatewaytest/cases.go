package gatewaytest

import "odradek/client/gateway"

// Env is what a case runs against.
type Env struct {
	Gateway gateway.Gateway
	// Prefix starts the case's topic names, group IDs and transactional IDs. It is unique per run.
	Prefix string
	// Parallel runs each function concurrently with its own gateway, and waits for all of them.
	Parallel func(...func(gateway.Gateway))
}

// Case is one part of the contract. Run returns the first violation.
type Case struct {
	Name string
	Run  func(Env) error
}

// Cases returns the contract.
func Cases() []Case {
	return []Case{
		newCase("topics", topics),
		newCase("deleted-records", deletedRecords),
		newCase("changed-topic", changedTopic),
		newCase("offsets-by-time", offsetsByTime),
		newCase("recreated-topic", recreatedTopic),
		newCase("contiguous-offsets", contiguousOffsets),
		newCase("compacted-offsets", compactedOffsets),
		newCase("leader-epochs", leaderEpochs),
		newCase("round-trip", roundTrip),
		newCase("read-committed", readCommitted),
		newCase("pause-and-seek", pauseAndSeek),
		newCase("small-fetches", smallFetches),
		newCase("transactional-offsets", func(s *script) { commitOffsets(s, s.name) }),
		newCase("idempotent-offsets", func(s *script) { commitOffsets(s, "") }),
		newCase("stale-generation", staleGeneration),
		newCase("fenced-producer", fencedProducer),
		newCase("interleaved-producers", interleavedProducers),
		newCase("producer-ids", producerIDs),
		newCase("record-too-large", recordTooLarge),
		newCase("batch-limits", batchLimits),
		newCase("rejected-records", rejectedRecords),
		newCase("rebalance", rebalance),
		newCase("static-member", staticMember),
		newCase("failed-join", failedJoin),
		newCase("background-join", backgroundJoin),
		newCase("hung-member", hungMember),
	}
}

func newCase(name string, body func(*script)) Case {
	return Case{name, func(env Env) error { return run(env, env.Prefix+name, body) }}
}
