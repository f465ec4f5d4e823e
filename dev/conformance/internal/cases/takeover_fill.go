package cases

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
	"odradek/netio/wait"
)

// fillKafka creates a sample of everything that a log directory can hold: multiple partitions and
// segments, every codec, configs, transactions, a compacted topic, deleted records and two groups.
// One group uses the given protocol.
func fillKafka(ctx context.Context, s *suite.Suite, address, protocol string) error {
	steps := [][]string{
		{"topics", "create", "plain", "--partitions", "3", "--config", "retention.ms=-1"},
		{"topics", "create", "segments", "--config", "segment.bytes=1048576"},
		{"topics", "create", keyedTopic, "--config", "cleanup.policy=compact",
			"--config", "segment.ms=300", "--config", "min.cleanable.dirty.ratio=0.01"},
		{"topics", "create", "gone", "--partitions", "2"},
		{"configs", "alter", "brokers", "log.retention.ms=-1"},
	}
	for _, codec := range clients.AllCodecs {
		steps = append(steps, []string{"produce", "plain", "-k", ":", "-H", "codec=" + codec,
			"--codec", codec, "-q"})
	}
	steps = append(steps, []string{"produce", "segments", "-q"}, []string{"produce", "gone", "-q"},
		[]string{"consume", "plain", "--group", "old", "--max", "100"},
		[]string{"consume", "plain", "--group", "new", "--protocol", protocol, "--max", "200"})
	for _, step := range steps {
		if err := fillStep(ctx, s, address, step); err != nil {
			return err
		}
	}
	if err := writeTwoTransactions(ctx, address); err != nil {
		return err
	}
	deletion := []string{"delete-records", "segments", "--before", "9000"}
	if err := fillStep(ctx, s, address, deletion); err != nil {
		return err
	}
	return awaitCompaction(ctx, s, address)
}

func fillStep(ctx context.Context, s *suite.Suite, address string, step []string) error {
	var lines []byte
	if step[0] == "produce" {
		lines = keyedLines(100)
		if step[1] == "segments" {
			lines = bytes.Repeat(lines, 900)
		}
	}
	_, err := tools.Output(ctx, lines, s.Binary, append(step, "--bootstrap", address)...)
	return err
}

func keyedLines(n int) []byte {
	var lines bytes.Buffer
	for i := range n {
		fmt.Fprintf(&lines, "key-%d:%s\n", i%40, strings.Repeat(fmt.Sprint(i), 9))
	}
	return lines.Bytes()
}

// awaitCompaction writes to the compacted topic until the cleaner has removed some records.
func awaitCompaction(ctx context.Context, s *suite.Suite, address string) error {
	produce := []string{"produce", keyedTopic, "-k", ":", "-q"}
	for written := 0; ; {
		if err := fillStep(ctx, s, address, produce); err != nil {
			return err
		}
		written += 100
		out, err := tools.Output(ctx, nil, s.Binary, "consume", keyedTopic, "--bootstrap", address)
		if err != nil || bytes.Count(out, []byte("\n")) < written {
			return err
		}
		wait.Sleep(ctx, 400*time.Millisecond)
	}
}

// writeTwoTransactions commits one transaction and aborts another.
func writeTwoTransactions(ctx context.Context, address string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.TransactionalID("conformance"),
		kgo.DefaultProduceTopic("plain"), kgo.DisableClientMetrics())
	if err != nil {
		return err
	}
	defer client.Close()
	for _, end := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort} {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		for i := range 10 {
			r := kgo.KeySliceRecord([]byte("in-a-transaction"), fmt.Append(nil, i, end))
			if err := client.ProduceSync(ctx, r).FirstErr(); err != nil {
				return err
			}
		}
		if err := errors.Join(client.Flush(ctx), client.EndTransaction(ctx, end)); err != nil {
			return err
		}
	}
	return nil
}
