package s3

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/worker"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/node/nodetest"
)

// workerVariable is an environment variable with a connector's settings in JSON. If it is set, the
// test binary runs that connector instead of the tests.
const workerVariable = "S3_TEST_CONNECTOR"

func runWorker(broker, encoded string) error {
	var settings map[string]string
	if err := json.Unmarshal([]byte(encoded), &settings); err != nil {
		return err
	}
	access, err := storeAccess(settings)
	if err != nil {
		return err
	}
	return worker.RunConnector(context.Background(), worker.Config{Plugins: []connect.Plugin{Sink()},
		ClientOptions: []kgo.Opt{kgo.SeedBrokers(broker)}, Access: access}, settings, nil)
}

// TestKilledWorkers sends SIGKILL in the middle of uploads, and changes the settings each time.
func TestKilledWorkers(t *testing.T) {
	if seaweed == nil {
		t.Skip("set ODRADEK_TEST_SERVERS=1")
	}
	const records, kills = 20_000, 4
	f := newFixture(t)
	broker := nodetest.Start(t, nodetest.Topic("t", 3)).Addr(1)
	client, err := kgo.NewClient(kgo.SeedBrokers(broker))
	suite.NoError(t, err)
	defer client.Close()
	var batch []*kgo.Record
	for i := range records {
		batch = append(batch, &kgo.Record{Topic: "t", Key: fmt.Append(nil, i), Value: fmt.Append(nil, i)})
	}
	suite.NoError(t, client.ProduceSync(t.Context(), batch...).FirstErr())

	formats := []string{"s3.compression.type=gzip", "format.class=ParquetFormat",
		"partitioner.class=HourlyPartitioner"}
	for i := range kills {
		var steps atomic.Int64
		reached, killed, last := make(chan struct{}), make(chan struct{}), int64(16+3*i)
		endpoint := f.intercept(func() bool {
			if steps.Add(1) == last {
				close(reached)
				<-killed
			}
			return true
		})
		worker := f.startWorker(broker, fmt.Sprintf("store.url=%s flush.size=%d %s", endpoint, 100+7*i,
			formats[i%len(formats)]))
		<-reached
		worker.Kill()
		close(killed)
	}
	worker := f.startWorker(broker, "rotate.schedule.interval.ms=100")
	defer worker.Kill()
	for sum := int64(0); sum < records; {
		offsets, err := kadm.NewClient(client).FetchOffsets(t.Context(), "connect-archive")
		suite.NoError(t, cmp.Or(err, worker.Err()))
		sum = 0
		offsets.Each(func(o kadm.OffsetResponse) { sum += o.At })
	}
	f.expectEachOnce(records)
}

func (f *fixture) startWorker(broker, settings string) *process.Process {
	encoded, err := json.Marshal(f.with(settings + " name=archive connector.class=s3-sink topics=t " +
		`value.converter.schema.content={"type":"int64"}`))
	suite.NoError(f, err)
	command := exec.Command(os.Args[0], broker)
	command.Env = []string{workerVariable + "=" + string(encoded)}
	worker, err := process.Start(command, process.Options{Name: "the worker"})
	suite.NoError(f, err)
	return worker
}
