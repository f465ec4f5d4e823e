package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// BenchmarkCreateTopics creates one single-partition topic per request on a broker with two shards,
// sequentially and from many connections.
//
//	go test ./cmd/odradek -run '^$' -bench CreateTopics -benchtime 1000x
func BenchmarkCreateTopics(b *testing.B) {
	for _, connections := range []int{1, 32} {
		b.Run(fmt.Sprintf("%d connections", connections), func(b *testing.B) {
			broker := startTestBroker(b, "--shards", "2")
			clients := make([]*kgo.Client, connections)
			for i := range clients {
				client, err := kgo.NewClient(kgo.SeedBrokers(broker.address))
				if err == nil {
					err = client.Ping(context.Background())
				}
				if err != nil {
					b.Fatal(err)
				}
				defer client.Close()
				clients[i] = client
			}
			var created atomic.Int64
			var all sync.WaitGroup
			b.ResetTimer()
			for _, client := range clients {
				all.Go(func() {
					for n := created.Add(1); n <= int64(b.N); n = created.Add(1) {
						if err := createOne(client, fmt.Sprintf("topic-%d", n)); err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			all.Wait()
			b.StopTimer()
			broker.stop(b)
		})
	}
}

func createOne(client *kgo.Client, name string) error {
	q := kmsg.NewPtrCreateTopicsRequest()
	q.TimeoutMillis = 60_000
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 1, 1
	q.Topics = append(q.Topics, topic)
	r, err := q.RequestWith(context.Background(), client)
	if err == nil {
		err = kerr.ErrorForCode(r.Topics[0].ErrorCode)
	}
	return err
}
