package stats

// Flow identifies a counter in Traffic.
type Flow int

// Byte counters measure record batches. Request counters count once per partition.
const (
	BytesIn Flow = iota
	MessagesIn
	BytesOut
	Produces
	FailedProduces
	Fetches
	FailedFetches
	ReplicationBytesIn
	ReplicationBytesOut
	flows
)

// Traffic holds the counters of one topic or of all topics.
type Traffic [flows]int64

// AddTo adds the counters to s, named as in Kafka's BrokerTopicMetrics. Per-topic counters that are
// zero are omitted.
func (t *Traffic) AddTo(s *Snapshot, labels ...string) {
	const prefix = "kafka_server_brokertopicmetrics_"
	for flow, name := range [flows]string{"bytesin", "messagesin", "bytesout", "totalproducerequests",
		"failedproducerequests", "totalfetchrequests", "failedfetchrequests", "replicationbytesin",
		"replicationbytesout"} {
		if t[flow] > 0 || len(labels) == 0 {
			s.Add(t[flow], prefix+name+"_total", labels...)
		}
	}
}
