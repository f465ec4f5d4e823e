package main

import (
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/node/nodetest"
)

func TestCounterContinuesAfterAnUpdate(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	brokers, dir := nodetest.Start(t, nodetest.Topic("numbers", 1)).Addrs(), t.TempDir()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	done := make(chan error)
	go func() { done <- serve(t.Context(), listener, brokers, dir) }()
	t.Cleanup(func() { must(<-done) })
	consumer, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics("numbers"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	must(err)
	defer consumer.Close()

	next := 1
	for _, limit := range []int{3, 2500} {
		body := fmt.Sprintf(`{"connector.class": "counter", "topic": "numbers", "limit": %d}`, limit)
		request, err := http.NewRequest(http.MethodPut,
			"http://"+listener.Addr().String()+"/connectors/numbers/config", strings.NewReader(body))
		must(err)
		response, err := http.DefaultClient.Do(request)
		must(err)
		must(response.Body.Close())
		if response.StatusCode > http.StatusCreated {
			t.Fatal(response.Status)
		}
		for next <= limit {
			fetches := consumer.PollFetches(t.Context())
			must(fetches.Err())
			for record := range fetches.RecordsAll() {
				if string(record.Value) != strconv.Itoa(next) {
					t.Fatalf("got %s, want %d", record.Value, next)
				}
				next++
			}
		}
	}
}
