package takeover

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"odradek/cmd/conformance/internal/server"
	"odradek/cmd/conformance/internal/suite"
)

// odradekFirstCase has Apache Kafka take over a log directory that this tree's broker has made,
// and this tree's broker take it back: Kafka must have made nothing in it.
func odradekFirstCase() suite.Case {
	return suite.Case{Name: "kafka-directory/made-here",
		Run: func(ctx context.Context, s *suite.Suite) error {
			if s.Java == nil {
				return fmt.Errorf("%w: no Kafka class path", suite.ErrSkip)
			}
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), caseTimeout)
			defer cancel()
			dir := filepath.Join(s.Dir, "kafka-made-here")
			if err := os.Mkdir(dir, 0o755); err != nil {
				return err
			}
			defer os.RemoveAll(dir)
			want, err := createDirectory(ctx, s, dir)
			if err != nil {
				return fmt.Errorf("create the directory: %w", err)
			}
			k, err := server.NewKafka(ctx, s.Java, dir,
				server.KafkaOptions{Format: []string{"--ignore-formatted"}})
			if err != nil {
				return err
			}
			defer k.Kill() // if it still runs, the case has failed
			if want, err = serveWithKafka(ctx, s, k, scenario{}, want, ""); err != nil {
				return fmt.Errorf("migrate to Kafka: %w", err)
			}
			if _, err := serveWithOdradek(ctx, s, scenario{}, dir, want); err != nil {
				return fmt.Errorf("migrate back from Kafka: %w", err)
			}
			return nil
		}}
}

// createDirectory has this tree's broker begin a log directory, with topics and with groups of
// both protocols. It returns what there is when the broker has ended.
func createDirectory(ctx context.Context, s *suite.Suite, dir string) (snapshot, error) {
	b, err := server.New(append(server.OdradekCommand(s.Binary), "--cluster-id",
		server.KafkaClusterID), dir)
	if err != nil {
		return nil, err
	}
	defer b.Kill() // if it still runs, the case has failed
	if err := b.Start(ctx); err != nil {
		return nil, err
	}
	for _, step := range [][]string{
		{"topics", "create", "plain", "--partitions", "3"},
		{"topics", "create", keyedTopic, "--config", "cleanup.policy=compact"},
		{"produce", "plain", "-k", ":", "-q"},
		{"produce", keyedTopic, "-k", ":", "-q"},
		{"consume", "plain", "--group", "old", "--max", "20"},
		{"consume", "plain", "--group", "new", "--protocol", "consumer", "--max", "20"},
	} {
		if err := fillStep(ctx, s, b.Address, step); err != nil {
			return nil, err
		}
	}
	want, err := takeSnapshot(ctx, s, b.Address)
	if err != nil {
		return nil, err
	}
	return want, b.Stop()
}
