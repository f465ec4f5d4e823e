package takeover

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"odradek/cmd/conformance/internal/server"
	"odradek/cmd/conformance/internal/suite"
	"odradek/internal/base/wait"
)

// caseTimeout bounds a case: three starts of Apache Kafka, and what is read between.
const caseTimeout = 15 * time.Minute

// scenario is a state in which Apache Kafka can leave a log directory.
type scenario struct {
	name  string
	setup server.KafkaOptions
	// odradekArgs are the settings of this tree's broker, where Kafka's file has what it refuses.
	// Otherwise it is given that file.
	odradekArgs []string
	// killed has Kafka end as by kill -9.
	killed bool
	// classic: the cluster has only the classic protocol of groups.
	classic bool
	// prepare is done while Kafka still runs.
	prepare func(ctx context.Context, s *suite.Suite, k *server.Broker) error
	// checkOdradek is done each time that this tree's broker has the directory.
	checkOdradek func(ctx context.Context, s *suite.Suite, b *server.Broker) error
	// resume runs on either broker after each migration, once its contents are verified.
	resume func(ctx context.Context, address string) error
	// describe says what this tree's broker keeps and does not tell: Kafka must find it again.
	describe func(ctx context.Context, address string) (string, error)
	// toOdradek makes the directory ours, back makes it Kafka's again: people do both by hand.
	toOdradek, toKafka func(dir string) error
}

// snapshotBytes is how many bytes of metadata there are between two snapshots of them. What is
// before a snapshot goes: who takes the directory over then begins with that.
const snapshotBytes = "metadata.log.max.record.bytes.between.snapshots"

func scenarios() []scenario {
	standalone := server.KafkaOptions{Standalone: true}
	with := func(setting string) server.KafkaOptions {
		return server.KafkaOptions{Standalone: true, Settings: []string{setting}}
	}
	return []scenario{
		{name: "static-voters"},
		{name: "standalone", setup: standalone},
		{name: "killed", setup: standalone, killed: true},
		{name: "killed-static-voters", killed: true},
		{name: "killed-after-a-deletion", setup: standalone, killed: true, prepare: deleteTopic},
		{name: "deleted-topic", setup: standalone, prepare: deleteTopic},
		{name: "snapshots", setup: with(snapshotBytes + "=2000")},
		{name: "from-4.0", prepare: upgrade,
			setup: server.KafkaOptions{Format: []string{"--release-version", "4.0"}}},
		{name: "of-3.3", classic: true,
			setup: server.KafkaOptions{Format: []string{"--release-version", "3.3"}}},
		{name: "access", prepare: configureAccess, describe: describeAccess, setup: with(kafkaAuthorizer),
			odradekArgs: []string{"--" + snapshotBytes, "2000"}},
		{name: "share-group", prepare: startSharing, resume: continueSharing,
			describe:     describeShareGroup,
			checkOdradek: checkShareGroupIDReserved,
			setup: server.KafkaOptions{Standalone: true, Settings: []string{
				"share.coordinator.state.topic.num.partitions=3",
				"share.coordinator.state.topic.prune.interval.ms=500"}}},
		{name: "stray", setup: standalone, prepare: createStray},
		{name: "metadata-directory", setup: with("metadata.log.dir={dir}/meta"), odradekArgs: []string{},
			toOdradek: linkInto("meta"), toKafka: unlink},
		{name: "several-directories", setup: with("log.dirs={dir}/data,{dir}/second"),
			odradekArgs: []string{},
			toOdradek:   linkInto("second"), toKafka: unlink},
	}
}

// protocol is the newest that a group can have.
func (k *scenario) protocol() string {
	if k.classic {
		return "classic"
	}
	return "consumer"
}

// Cases have this tree's broker take over log directories of Apache Kafka's, and
// Kafka take them back.
func Cases() []suite.Case {
	all := []suite.Case{odradekFirstCase()}
	for _, state := range scenarios() {
		all = append(all, suite.Case{Name: "kafka-directory/" + state.name,
			Run: func(ctx context.Context, s *suite.Suite) error {
				if s.Java == nil {
					return fmt.Errorf("%w: no Kafka class path", suite.ErrSkip)
				}
				ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), caseTimeout)
				defer cancel()
				return takeOver(ctx, s, state)
			}})
	}
	return all
}

// takeOver has Kafka fill a directory, this tree's broker go on with it, then Kafka, then this
// tree's again. Each must find what the one before has left.
func takeOver(ctx context.Context, s *suite.Suite, state scenario) error {
	dir := filepath.Join(s.Dir, "kafka-"+state.name)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	k, err := server.NewKafka(ctx, s.Java, dir, state.setup)
	if err != nil {
		return err
	}
	defer k.Kill() // if it still runs, the case has failed
	if err := k.Start(ctx); err != nil {
		return err
	}
	if err := fillKafka(ctx, s, k.Address, state.protocol()); err != nil {
		return fmt.Errorf("fill Kafka: %w", err)
	}
	if state.prepare != nil {
		if err := state.prepare(ctx, s, k); err != nil {
			return err
		}
	}
	want, err := takeSnapshot(ctx, s, k.Address)
	if err != nil {
		return err
	}
	kept := ""
	if state.describe != nil {
		if kept, err = state.describe(ctx, k.Address); err != nil {
			return err
		}
	}
	if state.killed {
		k.Kill()
	} else if err := k.StopJVM(); err != nil {
		return err
	}
	for round := range 2 {
		if want, err = serveWithOdradek(ctx, s, state, dir, want); err != nil {
			return fmt.Errorf("migrate from Kafka, round %d: %w", round+1, err)
		}
		if want, err = serveWithKafka(ctx, s, k, state, want, kept); err != nil {
			return fmt.Errorf("migrate back to Kafka, round %d: %w", round+1, err)
		}
	}
	return nil
}

// serveWithOdradek has this tree's broker serve what Kafka has left, and write some more. It
// returns what there is then.
func serveWithOdradek(ctx context.Context, s *suite.Suite, state scenario, dir string,
	want snapshot) (
	snapshot, error) {
	if state.toOdradek != nil {
		if err := state.toOdradek(dir); err != nil {
			return nil, err
		}
	}
	serve := []string{s.Binary, "serve", "--config", "{dir}/kafka.properties",
		"--listeners", "PLAINTEXT://{address}", "--advertised.listeners", "PLAINTEXT://{address}"}
	if state.odradekArgs != nil {
		serve = append(server.OdradekCommand(s.Binary), state.odradekArgs...)
	}
	b, err := server.New(serve, dir)
	if err != nil {
		return nil, err
	}
	defer b.Kill() // if it still runs, the case has failed
	if err := b.Start(ctx); err != nil {
		return nil, err
	}
	if state.checkOdradek != nil {
		if err := state.checkOdradek(ctx, s, b); err != nil {
			return nil, err
		}
	}
	after, err := verifyAndWrite(ctx, s, b.Address, state, want)
	if err != nil {
		return nil, fmt.Errorf("%w; broker output: %s", err, b.Output())
	}
	if err := b.Stop(); err != nil {
		return nil, err
	}
	if state.toKafka != nil {
		err = state.toKafka(dir)
	}
	return after, err
}

func serveWithKafka(ctx context.Context, s *suite.Suite, k *server.Broker, state scenario,
	want snapshot,
	kept string) (snapshot, error) {
	if err := k.Start(ctx); err != nil {
		return nil, err
	}
	if state.describe != nil {
		// Kafka answers before it has read all groups, and lists those that it has.
		if err := wait.For(ctx, suite.PollInterval, k.Timeout, func() error {
			got, err := state.describe(ctx, k.Address)
			if err == nil && got != kept {
				err = fmt.Errorf("after migrating back to Kafka: got %q, want %q", got, kept)
			}
			return err
		}); err != nil {
			return nil, err
		}
	}
	after, err := verifyAndWrite(ctx, s, k.Address, state, want)
	return after, errors.Join(err, k.StopJVM())
}

// verifyAndWrite compares what a broker serves with what it should, then has clients go on.
func verifyAndWrite(ctx context.Context, s *suite.Suite, address string, state scenario,
	want snapshot) (
	snapshot, error) {
	got, err := takeSnapshot(ctx, s, address)
	if err == nil {
		err = got.diff(want)
	}
	if err == nil && state.resume != nil {
		err = state.resume(ctx, address)
	}
	for _, step := range [][]string{
		{"produce", "plain", "-k", ":", "-q"},
		{"produce", keyedTopic, "-k", ":", "-q"},
		{"consume", "plain", "--group", "old", "--max", "50"},
		{"consume", "plain", "--group", "new", "--protocol", state.protocol(), "--max", "50"},
		{"topics", "create", s.TopicName()},
	} {
		if err == nil {
			err = fillStep(ctx, s, address, step)
		}
	}
	if err != nil {
		return nil, err
	}
	return takeSnapshot(ctx, s, address)
}

func deleteTopic(ctx context.Context, s *suite.Suite, k *server.Broker) error {
	return fillStep(ctx, s, k.Address, []string{"topics", "delete", "gone"})
}

// upgrade raises the cluster to what Kafka can do now, as after an upgrade.
func upgrade(ctx context.Context, s *suite.Suite, k *server.Broker) error {
	_, err := s.Java.Run(ctx, nil, "features", "--bootstrap-server", k.Address, "upgrade",
		"--release-version", "4.3")
	return err
}

// createStray has Kafka find the log of a topic that it does not know, and set it aside.
func createStray(ctx context.Context, s *suite.Suite, k *server.Broker) error {
	if err := k.StopJVM(); err != nil {
		return err
	}
	ghost := filepath.Join(k.Dir, "data", "ghost-0")
	if err := os.CopyFS(ghost, os.DirFS(filepath.Join(k.Dir, "data", "segments-0"))); err != nil {
		return err
	}
	id := []byte("version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAABBB\n")
	if err := os.WriteFile(filepath.Join(ghost, "partition.metadata"), id, 0o600); err != nil {
		return err
	}
	if err := k.Start(ctx); err != nil {
		return err
	}
	strays, err := filepath.Glob(filepath.Join(k.Dir, "data", "ghost-0.*-stray"))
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
