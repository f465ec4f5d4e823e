package clients

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/quota"
)

const (
	// floodTopic names a topic that does not exist. Requests for it are rejected, so they count toward
	// a quota but stay out of the history.
	floodTopic = "flood"
	// floodByte is the cost of a byte: the time that it takes at the quota's rate. A request costs
	// between floodCost and floodCostMax.
	floodByte               = 100 * time.Microsecond
	floodCost, floodCostMax = 40 * time.Millisecond, 50 * time.Millisecond
)

// floodLoad is a quota and the requests that consume it. A request's cost is the time that it takes
// at the quota's rate.
type floodLoad struct {
	kind  quota.Kind
	value float64
	// credit is a new client's burst allowance.
	credit time.Duration
	// request builds a request of about the given cost, if the cost can vary.
	request func(cost time.Duration) kmsg.Request
	// cost returns the minimum cost of a request and its response.
	cost func(kmsg.Request, kmsg.Response) time.Duration
}

func floodLoads() []floodLoad {
	const bytesPerSecond = float64(time.Second / floodByte)
	return []floodLoad{
		{quota.Produce, bytesPerSecond, time.Second, floodProduce,
			func(q kmsg.Request, _ kmsg.Response) time.Duration {
				return time.Duration(len(q.AppendTo(nil))) * floodByte
			}},
		{quota.Fetch, bytesPerSecond, time.Second, floodFetch,
			func(_ kmsg.Request, r kmsg.Response) time.Duration {
				return time.Duration(len(r.AppendTo(nil))) * floodByte
			}},
		// Handling a request takes no simulated time, so the broker charges only its fixed overhead of 5
		// µs. Under a quota of 0.0125%, that makes each request cost floodCost.
		{quota.RequestTime, 0.0125, 10 * time.Second,
			func(time.Duration) kmsg.Request { return &kmsg.ListOffsetsRequest{Version: 2, ReplicaID: -1} },
			func(kmsg.Request, kmsg.Response) time.Duration { return floodCost }},
	}
}

func floodProduce(cost time.Duration) kmsg.Request {
	return &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: floodTopic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: make([]byte, cost/floodByte)}}}}}
}

func floodFetch(cost time.Duration) kmsg.Request {
	const partitionBytes = 37 // the size of one partition's entry in the Fetch response
	q, topic := kmsg.NewPtrFetchRequest(), kmsg.FetchRequestTopic{Topic: floodTopic}
	for i := range int32(cost/floodByte/partitionBytes) + 1 {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition = i
		topic.Partitions = append(topic.Partitions, p)
	}
	q.Version, q.Topics = 12, append(q.Topics, topic)
	return q
}
