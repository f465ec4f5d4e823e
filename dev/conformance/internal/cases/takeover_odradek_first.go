package cases

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
)

// odradekFirstCase migrates a log directory that Odradek created to Apache Kafka and back. Kafka
// must use the directory as it is.
func odradekFirstCase() suite.Case {
	return suite.Case{Name: "kafka-directory/made-here", NeedsKafka: true, Timeout: takeoverTimeout,
		Run: func(ctx context.Context, s *suite.Suite) error {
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
			defer k.Kill()
			if want, err = serveWithKafka(ctx, s, k, takeoverScenario{}, want, ""); err != nil {
				return fmt.Errorf("migrate to Kafka: %w", err)
			}
			if _, err := serveWithOdradek(ctx, s, takeoverScenario{}, dir, want); err != nil {
				return fmt.Errorf("migrate back from Kafka: %w", err)
			}
			return nil
		}}
}

// createDirectory starts Odradek on a new log directory, creates topics and groups of both
// protocols, and stops it. It returns a dump of the data.
func createDirectory(ctx context.Context, s *suite.Suite, dir string) (dump, error) {
	b, err := server.New(append(server.OdradekCommand(s.Binary), "--cluster-id",
		server.KafkaClusterID), dir)
	if err != nil {
		return nil, err
	}
	defer b.Kill()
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
	want, err := takeDump(ctx, s, b.Address)
	if err != nil {
		return nil, err
	}
	return want, b.Stop()
}
