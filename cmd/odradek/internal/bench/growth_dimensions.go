package bench

// dimension is one thing that clients can make large.
type dimension struct {
	name string
	// size is N at --scale 1.
	size int
	// script grows the dimension to trial.size, uses the state and checks the responses.
	script func(*trial)
	// unit says what size counts. It follows a number.
	unit string
	// settings are the broker settings that the script needs, as space-separated NAME=VALUE pairs.
	settings string
}

var dimensions = []dimension{
	{"topics", 400, growTopics, "topics", ""},
	{"partitions", 400, growPartitions, "partitions of one topic", ""},
	{"partition-churn", 1000, churnPartitions, "partitions created and deleted, 1,000 at a time",
		"log.segment.delete.delay.ms=100"},
	{"topic-configs", 200, growConfigs, "topics whose configs are altered and described", ""},
	{"metadata-burst", 100, burstMetadata, "simultaneous Metadata requests for 10,000 partitions", ""},
	{"segments", 200, growSegments, "segments of one partition",
		"log.retention.check.interval.ms=500"},
	{"compacted-keys", 100_000, growKeys, "keys in one compacted partition",
		"log.cleaner.backoff.ms=500"},

	{"groups", 3000, growGroups, "groups with one offset each", ""},
	{"offsets", 200, growOffsets, "offsets in each of 100 groups", ""},
	{"topic-deletion", 3000, deleteBesideGroups, "groups, while one topic per 30 is deleted", ""},
	{"consumer-members", 100, growConsumerMembers, "members that subscribe to 4,000 topics", ""},
	{"classic-members", 100, growClassicMembers, "members of a classic group",
		"group.initial.rebalance.delay.ms=500"},
	{"share-members", 100, growShareMembers, "members of a share group with 1,000 partitions",
		"group.share.max.size=1000"},
	{"streams-members", 100, growStreamsMembers, "members of a streams group with 1,000 tasks",
		"group.streams.initial.rebalance.delay.ms=0"},
	{"wide-pattern", 400, widenPattern, "topics with 220-byte names that match one pattern", ""},
	{"patterns", 200, growPatterns, "groups with a pattern each, among 1,000 topics", ""},
	{"share-groups", 200, growShareGroups, "share groups that have read 4 partitions", ""},

	{"producer-ids", 1000, growProducers, "idempotent producers on each of 50 partitions",
		"log.retention.check.interval.ms=500"},
	{"transactional-ids", 3000, growTransactionalIDs, "transactional IDs", ""},
	{"open-transactions", 500, growOpenTransactions, "open transactions on one partition", ""},
	{"transaction-timeouts", 500, abandonTransactions, "transactions that time out", ""},
	{"wide-transaction", 200, widenTransaction, "partitions in one transaction", ""},

	{"fetch-sessions", 100, growFetchSessions, "abandoned fetch sessions of 2,000 partitions", ""},
	{"long-polls", 300, growLongPolls, "fetches that wait on the same 10 partitions", ""},
	{"wide-requests", 200, widenRequests, "partitions in one Produce, Fetch or ListOffsets", ""},
	{"pipelining", 20_000, deepenPipeline, "pipelined Produce requests on one connection", ""},

	{"idle-connections", 400, growConnections, "idle connections", ""},
	{"tls-storm", 200, stormTLS, "simultaneous TLS handshakes", protocolMap + "SSL"},
	{"scram-storm", 200, stormSCRAM, "simultaneous SCRAM authentications", saslSettings},

	{"acls", 2000, growACLs, "ACLs", saslSettings + " super.users=User:ANONYMOUS " +
		"allow.everyone.if.no.acl.found=true " +
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
	{"users", 2000, growUsers, "SCRAM users", saslSettings},
	{"delegation-tokens", 200, growTokens, "delegation tokens",
		saslSettings + " delegation.token.secret.key=growth"},
	{"quotas", 2000, growQuotas, "client IDs with a quota each", ""},
	{"client-ids", 3000, growClientIDs, "client IDs under a default quota", ""},

	{"metric-series", 1500, growSeries, "groups with 16 offsets each, in one scrape", ""},
}
