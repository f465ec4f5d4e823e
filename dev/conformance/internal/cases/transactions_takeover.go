package cases

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

// transactionsDirectory is a data directory to which Apache Kafka has written transactions.
type transactionsDirectory struct {
	dir   string
	kafka *server.Broker
	// want is the result of queryTransactions on Kafka.
	want []string
	ends map[int32]int64 // see queryTransactions
}

// transactionTakeoverCases check that Kafka, Odradek and then Kafka again report the same
// transactional state from one directory. They start Kafka from the class path of its tools.
func transactionTakeoverCases() []suite.Case {
	var all []suite.Case
	var written *transactionsDirectory // shared by the cases; the first one to run creates it
	add := func(name string, run func(context.Context, *suite.Suite, *transactionsDirectory) error) {
		all = append(all, suite.Case{Name: "transactions/" + name, NeedsKafka: true,
			Run: func(ctx context.Context, s *suite.Suite) error {
				if written == nil {
					var err error
					if written, err = writeTransactions(ctx, s); err != nil {
						return err
					}
				}
				return run(ctx, s, written)
			}})
	}
	add("taken-over", func(ctx context.Context, s *suite.Suite, w *transactionsDirectory) error {
		return serveTwice(ctx, s, w, (*server.Broker).Stop)
	})
	add("killed", func(ctx context.Context, s *suite.Suite, w *transactionsDirectory) error {
		return serveTwice(ctx, s, w, func(b *server.Broker) error { b.Kill(); return nil })
	})
	add("given-back", returnToKafka)
	add("aborted", abortOpenTransactions)
	return all
}

// writeTransactions starts Kafka on a new directory, writes transactions and records Kafka's
// responses.
func writeTransactions(ctx context.Context, s *suite.Suite) (*transactionsDirectory, error) {
	w := &transactionsDirectory{dir: filepath.Join(s.Dir, "transactions"), ends: map[int32]int64{}}
	err := os.Mkdir(w.dir, 0o755)
	if err != nil {
		return nil, err
	}
	if w.kafka, err = server.NewKafka(ctx, s.Java, w.dir, server.KafkaOptions{}); err != nil {
		return nil, err
	}
	if err := w.kafka.Start(ctx); err != nil {
		return nil, err
	}
	defer w.kafka.Kill()
	writer := &transactionWriter{broker: w.kafka.Address}
	if err := writer.write(ctx); err != nil {
		return nil, fmt.Errorf("write transactions to Kafka: %w", err)
	}
	if w.want, err = queryTransactions(ctx, w.kafka.Address, w.ends); err != nil {
		return nil, fmt.Errorf("query Kafka: %w", err)
	}
	aborts := func(response string) bool { return strings.Contains(response, "aborted [{") }
	if !slices.ContainsFunc(w.want, aborts) {
		return nil, errors.New("inconclusive: no transaction was aborted")
	}
	return w, w.kafka.StopJVM()
}

// serveTwice starts Odradek on the directory and checks its responses. It then calls end to stop or
// kill Odradek, restarts Odradek and checks again.
func serveTwice(ctx context.Context, s *suite.Suite, w *transactionsDirectory,
	end func(*server.Broker) error) error {
	odradek, err := server.StartOdradek(ctx, s.Binary, w.dir)
	if err != nil {
		return err
	}
	defer odradek.Kill()
	if err := checkResponses(ctx, odradek.Address, w); err != nil {
		return err
	}
	if err := errors.Join(end(odradek), odradek.Start(ctx)); err != nil {
		return err
	}
	if err := checkResponses(ctx, odradek.Address, w); err != nil {
		return fmt.Errorf("after restart: %w", err)
	}
	return odradek.Stop()
}

// returnToKafka restarts Kafka on the directory and checks its responses. It first removes
// Odradek's journal directory, because Kafka accepts only partition directories in a log directory.
func returnToKafka(ctx context.Context, _ *suite.Suite, w *transactionsDirectory) error {
	if err := os.RemoveAll(filepath.Join(w.dir, "data", "journal")); err != nil {
		return err
	}
	defer w.kafka.Kill()
	if err := w.kafka.Start(ctx); err != nil {
		return err
	}
	if err := checkResponses(ctx, w.kafka.Address, w); err != nil {
		return err
	}
	return w.kafka.StopJVM()
}

// checkResponses compares the result of queryTransactions with Kafka's.
func checkResponses(ctx context.Context, address string, w *transactionsDirectory) error {
	want := w.want
	got, err := queryTransactions(ctx, address, w.ends)
	if err != nil {
		return err
	}
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			return fmt.Errorf("response %d of %d:\n got %s\nwant %s", i, len(want), got[i], want[i])
		}
	}
	if len(got) != len(want) {
		longer := slices.Concat(got[min(len(got), len(want)):], want[min(len(got), len(want)):])
		return fmt.Errorf("%d responses, want %d; the next one is %s", len(got), len(want), longer[0])
	}
	return nil
}

// abortOpenTransactions uses kafka-transactions to abort the transactions that were left open. No
// transaction or offset commit may be pending afterwards.
func abortOpenTransactions(ctx context.Context, s *suite.Suite, w *transactionsDirectory) error {
	odradek, err := server.StartOdradek(ctx, s.Binary, w.dir)
	if err != nil {
		return err
	}
	defer odradek.Kill()
	client, err := kgo.NewClient(kgo.SeedBrokers(odradek.Address), kgo.DisableClientMetrics())
	if err != nil {
		return err
	}
	defer client.Close()
	aborted := 0
	for _, topic := range transactionTopics() {
		q := kmsg.NewPtrDescribeProducersRequest()
		t := kmsg.NewDescribeProducersRequestTopic()
		t.Topic, t.Partitions = topic, []int32{0, 1, 2}[:transactionPartitions(topic)]
		q.Topics = append(q.Topics, t)
		response, err := q.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		for _, p := range response.Topics[0].Partitions {
			for _, producer := range p.ActiveProducers {
				if producer.CurrentTxnStartOffset < 0 {
					continue
				}
				aborted++
				out, err := s.Java.Run(ctx, nil, "transactions", "--bootstrap-server", odradek.Address,
					"abort", "--topic", topic, "--partition", fmt.Sprint(p.Partition),
					"--start-offset", fmt.Sprint(producer.CurrentTxnStartOffset))
				if err != nil {
					return fmt.Errorf("%w: %s", err, tools.Excerpt(string(out)))
				}
			}
		}
	}
	if aborted == 0 {
		return errors.New("no transaction was open")
	}
	lines, err := queryTransactions(ctx, odradek.Address, map[int32]int64{})
	if err != nil {
		return err
	}
	for _, line := range lines {
		if strings.HasPrefix(line, "group-") && !strings.HasSuffix(line, "error 0") ||
			strings.Contains(line, "transaction from") && !strings.HasSuffix(line, "from -1") {
			return fmt.Errorf("after the abort: %s", line)
		}
	}
	return odradek.Stop()
}
