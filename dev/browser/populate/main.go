package main

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	topicsPerStep   = 500
	recordsPerTopic = 3
	timeout         = 2 * time.Minute
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: populate HOST:PORT COUNT")
	}
	count, err := strconv.Atoi(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	var topics []string
	for n := range count {
		topics = append(topics, fmt.Sprintf("events-%05d", n+1))
	}
	for step := range slices.Chunk(topics, topicsPerStep) {
		if err := populate(os.Args[1], step); err != nil {
			log.Fatal(err)
		}
	}
}

// populate creates the topics, produces to them and commits an offset for each. Each call uses a
// new client, because a producer refreshes the metadata of every topic it has used.
func populate(address string, topics []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.MetadataMinAge(50*time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	created, err := admin.CreateTopics(ctx, 1, 1, nil, topics...)
	if err := cmp.Or(err, created.Error()); err != nil {
		return fmt.Errorf("create topics: %w", err)
	}
	var records []*kgo.Record
	for _, topic := range slices.Repeat(topics, recordsPerTopic) {
		records = append(records, &kgo.Record{Topic: topic, Value: []byte(topic)})
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return fmt.Errorf("produce: %w", err)
	}
	errs := make([]error, len(topics))
	var commits sync.WaitGroup
	for i, topic := range topics {
		commits.Go(func() {
			var offsets kadm.Offsets
			offsets.AddOffset(topic, 0, 1, -1)
			errs[i] = admin.CommitAllOffsets(ctx, topic+"-reader", offsets)
		})
	}
	commits.Wait()
	if err := cmp.Or(errs...); err != nil {
		return fmt.Errorf("commit offsets: %w", err)
	}
	return nil
}
