package config

// Names of settings that tune replication and shutdown. Source: Kafka 4.4.
const (
	ControlledShutdown        = "controlled.shutdown.enable"
	ReplicaFetchMinBytes      = "replica.fetch.min.bytes"
	ReplicaFetchResponseBytes = "replica.fetch.response.max.bytes"
)

func replicationDefinitions() []Definition {
	return []Definition{
		{Name: ControlledShutdown, Type: Boolean, Default: "true",
			Doc: "Whether a broker transfers partition leadership to other brokers before it shuts down."},
		{Name: ReplicaFetchMinBytes, Type: Int, Default: "1", check: least(0),
			Doc: "The minimum bytes that a follower's fetch waits for, up to " + ReplicaFetchWaitMs +
				". Larger values mean fewer requests and slower acks=all. Unless it is set, a distant" +
				" follower lets the leader collect records for up to 25 ms after a large response."},
		{Name: ReplicaFetchResponseBytes, Type: Int, Default: "10485760", check: least(0),
			Doc: "The maximum bytes that a follower requests in one fetch, across all partitions. A" +
				" larger first batch is still returned. The value is capped at 128 MiB. Unless it is set," +
				" the limit adapts to the link and the memory limit, up to 32 MiB."},
	}
}

// replicaResponseBytesMax keeps a response well within the largest frame that a node reads.
const replicaResponseBytesMax = 128 << 20

// ReplicaFetch tunes the requests of a follower.
type ReplicaFetch struct {
	MinBytes, ResponseBytes int32
}

// ReplicaFetch returns the follower fetch sizes. Each is at least 1, so that a follower does not
// busy-loop on empty fetches.
func (l Layers) ReplicaFetch() ReplicaFetch {
	positive := func(name string) int64 {
		value, _ := l.Integer(name)
		return max(value, 1)
	}
	response := min(positive(ReplicaFetchResponseBytes), replicaResponseBytesMax)
	return ReplicaFetch{MinBytes: int32(min(positive(ReplicaFetchMinBytes), response)),
		ResponseBytes: int32(response)}
}
