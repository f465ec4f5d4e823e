package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
)

// ownDirectoryCase has Apache Kafka take over a log directory that this tree's broker has made,
// and this tree's broker take it back: Kafka must have made nothing in it.
func (s *suite) ownDirectoryCase() testCase {
	return testCase{"kafka-directory/made-here", func(ctx context.Context) error {
		if s.java == nil {
			return fmt.Errorf("%w: no Kafka class path", errSkip)
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), kafkaDirectoryTime)
		defer cancel()
		dir := filepath.Join(s.dir, "kafka-made-here")
		if err := os.Mkdir(dir, 0o755); err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		want, err := s.makeDirectory(ctx, dir)
		if err != nil {
			return fmt.Errorf("create the directory: %w", err)
		}
		k, err := s.java.newKafka(ctx, dir, kafkaSetup{format: []string{"--ignore-formatted"}})
		if err != nil {
			return err
		}
		defer k.log.Close()
		defer k.kill() // if it still runs, the case has failed
		if want, err = s.goOnInKafka(ctx, k, kafkaState{}, want, ""); err != nil {
			return fmt.Errorf("migrate to Kafka: %w", err)
		}
		if _, err := s.goOnFromKafka(ctx, kafkaState{}, dir, want); err != nil {
			return fmt.Errorf("migrate back from Kafka: %w", err)
		}
		return nil
	}}
}

// makeDirectory has this tree's broker begin a log directory, with topics and with groups of
// both protocols. It returns what there is when the broker has ended.
func (s *suite) makeDirectory(ctx context.Context, dir string) (picture, error) {
	b, err := newBroker(append(ownServe(s.binary), "--cluster-id", kafkaClusterID), dir)
	if err != nil {
		return nil, err
	}
	defer b.log.Close()
	defer b.kill() // if it still runs, the case has failed
	if err := b.start(ctx); err != nil {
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
		if err := s.fillStep(ctx, b.address, step); err != nil {
			return nil, err
		}
	}
	want, err := s.takePicture(ctx, b.address)
	if err != nil {
		return nil, err
	}
	return want, b.stop()
}
