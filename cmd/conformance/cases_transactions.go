package main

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
)

// takenOver is a data directory to which Apache Kafka has written transactions.
type takenOver struct {
	dir   string
	kafka *broker
	// want is what Kafka answered to transactionAnswers.
	want []string
}

// transactionCases compare what a directory's logs and groups are to clients of Kafka, of this
// broker, and of Kafka once more. They need Kafka itself, which is in the class path of its
// tools.
func (s *suite) transactionCases() []testCase {
	var all []testCase
	add := func(name string, run func(ctx context.Context, w *takenOver) error) {
		all = append(all, testCase{"transactions/" + name, func(ctx context.Context) error {
			if s.java == nil {
				return fmt.Errorf("%w: Kafka is unavailable", errSkip)
			}
			if s.transactions == nil {
				var err error
				if s.transactions, err = s.writeTransactions(ctx); err != nil {
					return err
				}
			}
			return run(ctx, s.transactions)
		}})
	}
	add("taken-over", func(ctx context.Context, w *takenOver) error {
		return s.servesTransactions(ctx, w, (*broker).stop)
	})
	add("killed", func(ctx context.Context, w *takenOver) error {
		return s.servesTransactions(ctx, w, func(b *broker) error { b.kill(); return nil })
	})
	add("given-back", givesTransactionsBack)
	add("aborted", s.abortsOpenTransactions)
	return all
}

// writeTransactions has Kafka write transactions to a new directory, and asks it about them.
func (s *suite) writeTransactions(ctx context.Context) (*takenOver, error) {
	w := &takenOver{dir: filepath.Join(s.dir, "transactions")}
	err := os.Mkdir(w.dir, 0o755)
	if err != nil {
		return nil, err
	}
	if w.kafka, err = s.java.newKafka(ctx, w.dir, kafkaSetup{}); err != nil {
		return nil, err
	}
	if err := w.kafka.start(ctx); err != nil {
		return nil, err
	}
	defer w.kafka.kill()
	writer := &transactionWriter{broker: w.kafka.address}
	if err := writer.write(ctx); err != nil {
		return nil, fmt.Errorf("write transactions to Kafka: %w", err)
	}
	if w.want, err = transactionAnswers(ctx, w.kafka.address); err != nil {
		return nil, fmt.Errorf("query Kafka: %w", err)
	}
	aborts := func(answer string) bool { return strings.Contains(answer, "aborted [{") }
	if !slices.ContainsFunc(w.want, aborts) {
		return nil, errors.New("inconclusive: no transaction was aborted")
	}
	return w, w.kafka.end()
}

// servesTransactions serves the directory with this broker, ends that, and serves it again.
func (s *suite) servesTransactions(ctx context.Context, w *takenOver,
	end func(*broker) error) error {
	ours, err := startBroker(ctx, s.binary, w.dir)
	if err != nil {
		return err
	}
	defer ours.log.Close()
	defer ours.kill()
	if err := sameAnswers(ctx, ours.address, w.want); err != nil {
		return err
	}
	if err := errors.Join(end(ours), ours.start(ctx)); err != nil {
		return err
	}
	if err := sameAnswers(ctx, ours.address, w.want); err != nil {
		return fmt.Errorf("after restart: %w", err)
	}
	return ours.stop()
}

// givesTransactionsBack serves the directory with Kafka again, which wants none in there but
// those of partitions.
func givesTransactionsBack(ctx context.Context, w *takenOver) error {
	if err := os.RemoveAll(filepath.Join(w.dir, "data", "journal")); err != nil {
		return err
	}
	defer w.kafka.kill()
	if err := w.kafka.start(ctx); err != nil {
		return err
	}
	if err := sameAnswers(ctx, w.kafka.address, w.want); err != nil {
		return err
	}
	return w.kafka.end()
}

// sameAnswers asks a broker and compares.
func sameAnswers(ctx context.Context, broker string, want []string) error {
	got, err := transactionAnswers(ctx, broker)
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

// abortsOpenTransactions ends what Kafka has left open with Kafka's own tool: all that is in the
// partitions is stable then.
func (s *suite) abortsOpenTransactions(ctx context.Context, w *takenOver) error {
	ours, err := startBroker(ctx, s.binary, w.dir)
	if err != nil {
		return err
	}
	defer ours.log.Close()
	defer ours.kill()
	client, err := kgo.NewClient(kgo.SeedBrokers(ours.address), kgo.DisableClientMetrics())
	if err != nil {
		return err
	}
	defer client.Close()
	ended := 0
	for _, topic := range transactionTopics() {
		q := kmsg.NewPtrDescribeProducersRequest()
		t := kmsg.NewDescribeProducersRequestTopic()
		t.Topic, t.Partitions = topic, []int32{0, 1, 2}[:transactionPartitions(topic)]
		q.Topics = append(q.Topics, t)
		answer, err := q.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		for _, p := range answer.Topics[0].Partitions {
			for _, producer := range p.ActiveProducers {
				if producer.CurrentTxnStartOffset < 0 {
					continue
				}
				ended++
				out, err := s.java.tool(ctx, nil, "transactions", "--bootstrap-server", ours.address,
					"abort", "--topic", topic, "--partition", fmt.Sprint(p.Partition),
					"--start-offset", fmt.Sprint(producer.CurrentTxnStartOffset))
				if err != nil {
					return fmt.Errorf("%w: %s", err, excerpt(string(out)))
				}
			}
		}
	}
	if ended == 0 {
		return errors.New("no transaction was open")
	}
	lines, err := transactionAnswers(ctx, ours.address)
	if err != nil {
		return err
	}
	for _, line := range lines {
		if strings.HasPrefix(line, "group-") && !strings.HasSuffix(line, "error 0") ||
			strings.Contains(line, "transaction from") && !strings.HasSuffix(line, "from -1") {
			return fmt.Errorf("after the abort: %s", line)
		}
	}
	return ours.stop()
}
