package httpsink

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/worker"
	"odradek/node/nodetest"
)

func TestReports(t *testing.T) {
	seed := kgo.SeedBrokers(nodetest.Start(t).Addr(1))
	inCluster := func(task *connect.Task) {
		task.ClientOptions = []kgo.Opt{seed}
		task.IsInternalTopic = func(topic string) bool { return topic == "configs" }
	}
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "bad") {
			http.Error(w, "no "+r.Header.Get("Key"), http.StatusBadRequest)
		} else {
			fmt.Fprintf(w, "got %s", body)
		}
	})
	_, err := openSink(server, "reporter.error.topic.name=configs", inCluster)
	checkError(t, err, "state of workers")
	s, err := openSink(server, "reporter.bootstrap.servers=unused behavior.on.error=log "+
		"reporter.error.topic.name=${connector}-success reporter.error.topic.value.format=string "+
		"report.errors.as=http_response batch.max.size=2 headers=Key:s3cret", inCluster)
	checkError(t, err, "")
	defer s.Close()
	checkError(t, s.Write(t.Context(), records(nil, "a", "b", "bad", "c")), "")
	reports := connect.TopicPartition{Topic: "test-success"}
	checkError(t, s.Resume(t.Context(), []connect.SinkOffset{{TopicPartition: reports}}), "its own")

	client, err := kgo.NewClient(seed, kgo.ConsumeTopics(reports.Topic))
	checkError(t, err, "")
	defer client.Close()
	var got []string
	for len(got) < 4 {
		client.PollFetches(t.Context()).EachRecord(func(r *kgo.Record) {
			last := r.Headers[len(r.Headers)-1]
			got = append(got, fmt.Sprintf("%s:%s%s", r.Headers[0].Value, r.Value, last.Value))
		})
	}
	want := `[0:"got a,b" 1:"got a,b" 2:no [hidden]` + "\n" + `bad 3:"got c"]`
	if fmt.Sprint(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestReportsCannotGoToAnotherCluster(t *testing.T) {
	server := serve(t, http.NotFound)
	config := worker.Config{Plugins: []connect.Plugin{Sink()},
		ClientOptions: []kgo.Opt{kgo.SeedBrokers(nodetest.Start(t).Addr(1))}}
	err := worker.RunConnector(t.Context(), config, map[string]string{
		"name": "hook", "connector.class": "http-sink", "topics": "t", "http.api.url": server.URL,
		"reporter.bootstrap.servers": server.Listener.Addr().String()}, nil)
	checkError(t, err, "reporter.bootstrap.servers has no address")
}
