package config

const clientStateMaxBytes = "client.state.max.bytes"

// MetadataMemoryMaxBytes is the name of the limit on the memory for metadata.
const MetadataMemoryMaxBytes = "metadata.memory.max.bytes"

func clientStateDefinitions() []Definition {
	return []Definition{
		{Name: clientStateMaxBytes, Type: Long, Default: "0", Update: ClusterWide, check: least(0),
			Doc: "The memory that a node may use for producer IDs, groups, transactional IDs, sessions" +
				" and other state that clients accumulate. With 0, it is 3/8 of the memory limit, or of" +
				" the machine's memory, and less if metadata takes more than a quarter. At the limit," +
				" new state is rejected, first that of the application that holds the most. Applications" +
				" are told apart by their IDs without generated words, so give random IDs a prefix." +
				" State from a failover is never rejected, so leave capacity for the groups of a failed" +
				" node."},
		{Name: MetadataMemoryMaxBytes, Type: Long, Default: "0", Update: ClusterWide, check: least(0),
			Doc: "The memory that a node may use for topics, replicas, configs, ACLs and other" +
				" metadata. Requests that would exceed it fail with POLICY_VIOLATION. With 0, it is up" +
				" to half of the memory limit, if the node has one. A hosted partition counts about 5" +
				" kB, a topic 0.7 kB and an ACL 0.4 kB. Deletions always work. A cluster-wide value also" +
				" applies to a broker that is down. Apache Kafka's controllers enforce no limit."},
	}
}
