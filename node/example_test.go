package node_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/node"
)

func Example() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "odradek")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	n, err := node.Start(ctx, node.Config{Settings: map[string]string{
		"listeners": "PLAINTEXT://127.0.0.1:0",
		"log.dirs":  dir,
		"shards":    "1",
	}})
	if err != nil {
		log.Fatal(err)
	}
	defer n.Close()

	client, err := kgo.NewClient(kgo.SeedBrokers(n.Addrs()...), kgo.AllowAutoTopicCreation())
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	record := &kgo.Record{Topic: "greetings", Value: []byte("hello")}
	if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
		log.Fatal(err)
	}
	fmt.Println("stored at offset", record.Offset)
	// Output: stored at offset 0
}

func ExampleStart_invalidSetting() {
	_, err := node.Start(context.Background(), node.Config{Settings: map[string]string{
		"listeners":      "PLAINTEXT://127.0.0.1:0",
		"num.partitions": "many",
	}})
	fmt.Println(errors.Is(err, node.ErrConfig))
	// Output: true
}
