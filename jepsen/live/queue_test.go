package live

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestQueueThroughKills(t *testing.T) {
	t.Parallel()
	q := Queue{Binary: buildBroker(t), Dir: t.TempDir(), Nodes: 1, Workers: 3, Rate: 200,
		Duration: 300 * time.Millisecond, Interval: 300 * time.Millisecond}
	r, err := q.Run(t.Context())
	if err != nil || r.Jobs == 0 || r.BrokerKills == 0 || r.WorkerKills == 0 {
		t.Fatalf("Run = %+v, %v", r, err)
	}
}

func TestQueueHistory(t *testing.T) {
	start := func(at int64) workerEvent {
		return workerEvent{Event: "start", Requested: time.Unix(at, 0)}
	}
	accept := func(at int64, ackError string) workerEvent {
		return workerEvent{Event: "accept", Time: time.Unix(at, 0), AckError: ackError}
	}
	letter := func(value string) []*kgo.Record {
		return []*kgo.Record{{Value: []byte(value), Headers: []kgo.RecordHeader{
			{Key: "__dlq.errors.partition", Value: []byte("0")},
			{Key: "__dlq.errors.offset", Value: []byte("0")}}}}
	}
	const ran = "0 0 plain 1\n"
	for i, c := range []struct {
		history queueHistory
		want    string
	}{
		{queueHistory{ledger: ran, events: []workerEvent{start(1), accept(2, "")}}, "<nil>"},
		{queueHistory{ledger: ran, events: []workerEvent{accept(2, "EOF"), start(3)}}, "<nil>"},
		{queueHistory{ledger: ran, events: []workerEvent{start(3), accept(4, ""), accept(2, "")}},
			"redelivered 1s after"},
		{queueHistory{events: []workerEvent{start(1)}}, "was lost"},
		{queueHistory{ledger: "0 0 plain 2\n"}, "was delivered as"},
		{queueHistory{letters: letter("plain 1")}, "<nil>"},
		{queueHistory{letters: letter("")}, "has the dead letter"},
	} {
		c.history.jobs = map[jobID]string{{}: "plain 1"}
		if got := fmt.Sprint(c.history.check(&QueueResult{})); !strings.Contains(got, c.want) {
			t.Errorf("case %d: got %s, want %s", i, got, c.want)
		}
	}
}
