package config

const clientStateMaxBytes = "client.state.max.bytes"

// MetadataMemoryMaxBytes is the name of the limit on the memory for metadata.
const MetadataMemoryMaxBytes = "metadata.memory.max.bytes"

func clientStateDefinitions() []Definition {
	return []Definition{
		{Name: clientStateMaxBytes, Type: Long, Default: "0", Importance: Medium, Update: ClusterWide,
			check: least(0),
			Doc: "The memory that a node may use for producer IDs, groups, transactional IDs, sessions" +
				" and other state that clients accumulate. With 0, it is 3/8 of the memory limit, or of" +
				" the machine's memory, and less if metadata takes more than a quarter."},
		{Name: MetadataMemoryMaxBytes, Type: Long, Default: "0", Importance: Medium, Update: ClusterWide,
			check: least(0),
			Doc: "The memory that a node may use for topics, replicas, configs, ACLs and other metadata." +
				" Requests that would exceed it fail with POLICY_VIOLATION. With 0, it is up to half of the" +
				" memory limit, if the node has one."},
	}
}
