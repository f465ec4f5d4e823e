package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// kafkaDirectoryTime bounds a case: three starts of Apache Kafka, and what is read between.
const kafkaDirectoryTime = 15 * time.Minute

// kafkaState is a state in which Apache Kafka can leave a log directory.
type kafkaState struct {
	name  string
	setup kafkaSetup
	// ours are the settings of this tree's broker, where Kafka's file has what it refuses.
	// Otherwise it is given that file.
	ours []string
	// killed has Kafka end as by kill -9.
	killed bool
	// classic: the cluster has only the classic protocol of groups.
	classic bool
	// more is done while Kafka still runs.
	more func(ctx context.Context, s *suite, k *broker) error
	// ask is done each time that this tree's broker has the directory.
	ask func(ctx context.Context, s *suite, b *broker) error
	// resume runs on either broker after each migration, once its contents are verified.
	resume func(ctx context.Context, address string) error
	// kept says what this tree's broker keeps and does not tell: Kafka must find it again.
	kept func(ctx context.Context, address string) (string, error)
	// take makes the directory ours, back makes it Kafka's again: people do both by hand.
	take, back func(dir string) error
}

// snapshotBytes is how many bytes of metadata there are between two snapshots of them. What is
// before a snapshot goes: who takes the directory over then begins with that.
const snapshotBytes = "metadata.log.max.record.bytes.between.snapshots"

func kafkaStates() []kafkaState {
	standalone := kafkaSetup{standalone: true}
	with := func(setting string) kafkaSetup {
		return kafkaSetup{standalone: true, settings: []string{setting}}
	}
	return []kafkaState{
		{name: "static-voters"},
		{name: "standalone", setup: standalone},
		{name: "killed", setup: standalone, killed: true},
		{name: "killed-static-voters", killed: true},
		{name: "killed-after-a-deletion", setup: standalone, killed: true, more: deleteGone},
		{name: "deleted-topic", setup: standalone, more: deleteGone},
		{name: "snapshots", setup: with(snapshotBytes + "=2000")},
		{name: "from-4.0", more: upgrade,
			setup: kafkaSetup{format: []string{"--release-version", "4.0"}}},
		{name: "of-3.3", classic: true,
			setup: kafkaSetup{format: []string{"--release-version", "3.3"}}},
		{name: "access", more: limitAccess, kept: accessIn, setup: with(kafkaAuthorizer),
			ours: []string{"--" + snapshotBytes, "2000"}},
		{name: "share-group", more: startSharing, resume: continueSharing, kept: sharingIn,
			ask: refusesToShare, setup: kafkaSetup{standalone: true, settings: []string{
				"share.coordinator.state.topic.num.partitions=3",
				"share.coordinator.state.topic.prune.interval.ms=500"}}},
		{name: "stray", setup: standalone, more: leaveStray},
		{name: "metadata-directory", setup: with("metadata.log.dir={dir}/meta"), ours: []string{},
			take: linkInto("meta"), back: unlink},
		{name: "several-directories", setup: with("log.dirs={dir}/data,{dir}/second"), ours: []string{},
			take: linkInto("second"), back: unlink},
	}
}

// protocol is the newest that a group can have.
func (k *kafkaState) protocol() string {
	if k.classic {
		return "classic"
	}
	return "consumer"
}

// kafkaDirectoryCases have this tree's broker take over log directories of Apache Kafka's, and
// Kafka take them back.
func (s *suite) kafkaDirectoryCases() []testCase {
	var all []testCase
	for _, state := range kafkaStates() {
		all = append(all, testCase{"kafka-directory/" + state.name, func(ctx context.Context) error {
			if s.java == nil {
				return fmt.Errorf("%w: no Kafka class path", errSkip)
			}
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), kafkaDirectoryTime)
			defer cancel()
			return s.takeOver(ctx, state)
		}})
	}
	return all
}

// takeOver has Kafka fill a directory, this tree's broker go on with it, then Kafka, then this
// tree's again. Each must find what the one before has left.
func (s *suite) takeOver(ctx context.Context, state kafkaState) error {
	dir := filepath.Join(s.dir, "kafka-"+state.name)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	k, err := s.java.newKafka(ctx, dir, state.setup)
	if err != nil {
		return err
	}
	defer k.log.Close()
	defer k.kill() // if it still runs, the case has failed
	if err := k.start(ctx); err != nil {
		return err
	}
	if err := s.fillKafka(ctx, k.address, state.protocol()); err != nil {
		return fmt.Errorf("fill Kafka: %w", err)
	}
	if state.more != nil {
		if err := state.more(ctx, s, k); err != nil {
			return err
		}
	}
	want, err := s.takePicture(ctx, k.address)
	if err != nil {
		return err
	}
	kept := ""
	if state.kept != nil {
		if kept, err = state.kept(ctx, k.address); err != nil {
			return err
		}
	}
	if state.killed {
		k.kill()
	} else if err := k.end(); err != nil {
		return err
	}
	for round := range 2 {
		if want, err = s.goOnFromKafka(ctx, state, dir, want); err != nil {
			return fmt.Errorf("migrate from Kafka, round %d: %w", round+1, err)
		}
		if want, err = s.goOnInKafka(ctx, k, state, want, kept); err != nil {
			return fmt.Errorf("migrate back to Kafka, round %d: %w", round+1, err)
		}
	}
	return nil
}

// goOnFromKafka has this tree's broker serve what Kafka has left, and write some more. It
// returns what there is then.
func (s *suite) goOnFromKafka(ctx context.Context, state kafkaState, dir string, want picture) (
	picture, error) {
	if state.take != nil {
		if err := state.take(dir); err != nil {
			return nil, err
		}
	}
	serve := []string{s.binary, "serve", "--config", "{dir}/kafka.properties",
		"--listeners", "PLAINTEXT://{address}", "--advertised.listeners", "PLAINTEXT://{address}"}
	if state.ours != nil {
		serve = append(ownServe(s.binary), state.ours...)
	}
	b, err := newBroker(serve, dir)
	if err != nil {
		return nil, err
	}
	defer b.log.Close()
	defer b.kill() // if it still runs, the case has failed
	if err := b.start(ctx); err != nil {
		return nil, err
	}
	if state.ask != nil {
		if err := state.ask(ctx, s, b); err != nil {
			return nil, err
		}
	}
	after, err := s.goOn(ctx, b.address, state, want)
	if err != nil {
		return nil, fmt.Errorf("%w; broker output: %s", err, b.said())
	}
	if err := b.stop(); err != nil {
		return nil, err
	}
	if state.back != nil {
		err = state.back(dir)
	}
	return after, err
}

func (s *suite) goOnInKafka(ctx context.Context, k *broker, state kafkaState, want picture,
	kept string) (picture, error) {
	if err := k.start(ctx); err != nil {
		return nil, err
	}
	if state.kept != nil {
		// Kafka answers before it has read all groups, and lists those that it has.
		if err := waitFor(ctx, k.ready, func() error {
			got, err := state.kept(ctx, k.address)
			if err == nil && got != kept {
				err = fmt.Errorf("after migrating back to Kafka: got %q, want %q", got, kept)
			}
			return err
		}); err != nil {
			return nil, err
		}
	}
	after, err := s.goOn(ctx, k.address, state, want)
	return after, errors.Join(err, k.end())
}

// goOn compares what a broker serves with what it should, then has clients go on.
func (s *suite) goOn(ctx context.Context, address string, state kafkaState, want picture) (
	picture, error) {
	got, err := s.takePicture(ctx, address)
	if err == nil {
		err = got.differsFrom(want)
	}
	if err == nil && state.resume != nil {
		err = state.resume(ctx, address)
	}
	for _, step := range [][]string{
		{"produce", "plain", "-k", ":", "-q"},
		{"produce", keyedTopic, "-k", ":", "-q"},
		{"consume", "plain", "--group", "old", "--max", "50"},
		{"consume", "plain", "--group", "new", "--protocol", state.protocol(), "--max", "50"},
		{"topics", "create", s.topicName()},
	} {
		if err == nil {
			err = s.fillStep(ctx, address, step)
		}
	}
	if err != nil {
		return nil, err
	}
	return s.takePicture(ctx, address)
}

func deleteGone(ctx context.Context, s *suite, k *broker) error {
	return s.fillStep(ctx, k.address, []string{"topics", "delete", "gone"})
}

// upgrade raises the cluster to what Kafka can do now, as after an upgrade.
func upgrade(ctx context.Context, s *suite, k *broker) error {
	_, err := s.java.tool(ctx, nil, "features", "--bootstrap-server", k.address, "upgrade",
		"--release-version", "4.3")
	return err
}

// leaveStray has Kafka find the log of a topic that it does not know, and set it aside.
func leaveStray(ctx context.Context, s *suite, k *broker) error {
	if err := k.end(); err != nil {
		return err
	}
	ghost := filepath.Join(k.dir, "data", "ghost-0")
	if err := os.CopyFS(ghost, os.DirFS(filepath.Join(k.dir, "data", "segments-0"))); err != nil {
		return err
	}
	id := []byte("version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAABBB\n")
	if err := os.WriteFile(filepath.Join(ghost, "partition.metadata"), id, 0o600); err != nil {
		return err
	}
	if err := k.start(ctx); err != nil {
		return err
	}
	strays, err := filepath.Glob(filepath.Join(k.dir, "data", "ghost-0.*-stray"))
	if err == nil && len(strays) != 1 {
		err = fmt.Errorf("the logs that Kafka marked as stray are %v, want the unknown log", strays)
	}
	return err
}

// linkInto links each partition of another directory into the first.
func linkInto(other string) func(dir string) error {
	return func(dir string) error {
		entries, err := filepath.Glob(filepath.Join(dir, other, "*-*"))
		for _, e := range entries {
			if stat, statErr := os.Stat(e); statErr == nil && stat.IsDir() {
				err = errors.Join(err, os.Symlink(e, filepath.Join(dir, "data", filepath.Base(e))))
			}
		}
		return err
	}
}

// unlink takes the links away.
func unlink(dir string) error {
	entries, err := os.ReadDir(filepath.Join(dir, "data"))
	for _, e := range entries {
		if e.Type()&os.ModeSymlink != 0 {
			err = errors.Join(err, os.Remove(filepath.Join(dir, "data", e.Name())))
		}
	}
	return err
}
