package stats

// Flow is one of the things that Traffic counts.
type Flow int

// The flows. Bytes are those of record batches; requests are counted for each partition.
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

// Traffic counts for one topic, or for all.
type Traffic [flows]int64

// AddTo copies the counters, with the names of Kafka's BrokerTopicMetrics. For a topic it omits
// what is zero.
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
