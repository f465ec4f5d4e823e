package cases

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/netio/wait"
)

// takeoverTimeout allows for three starts of Apache Kafka and the checks between them.
const takeoverTimeout = 15 * time.Minute

// takeoverScenario is a state in which Apache Kafka can leave a log directory.
type takeoverScenario struct {
	name  string
	setup server.KafkaOptions
	// odradekArgs, if not nil, makes Odradek start with these extra arguments and without Kafka's
	// properties file. It is for scenarios in which Odradek would reject that file.
	odradekArgs []string
	// killed stops Kafka with SIGKILL.
	killed bool
	// classic is set if the cluster supports only the classic group protocol.
	classic bool
	// prepare runs after the directory is filled, while Kafka is still up.
	prepare func(ctx context.Context, s *suite.Suite, k *server.Broker) error
	// checkOdradek runs each time Odradek has started on the directory.
	checkOdradek func(ctx context.Context, s *suite.Suite, b *server.Broker) error
	// resume runs on either broker after each migration, once its contents are verified.
	resume func(ctx context.Context, address string) error
	// describe returns, as text, broker state that takeDump does not cover. Kafka must report the same
	// text before and after Odradek has used the directory.
	describe func(ctx context.Context, address string) (string, error)
	// toOdradek and toKafka are the manual steps that an operator performs before each migration.
	toOdradek, toKafka func(dir string) error
}

// snapshotBytes is the setting for the amount of metadata between snapshots. The log before a
// snapshot is deleted, so the next broker must start from the snapshot.
const snapshotBytes = "metadata.log.max.record.bytes.between.snapshots"

func takeoverScenarios() []takeoverScenario {
	standalone := server.KafkaOptions{Standalone: true}
	with := func(setting string) server.KafkaOptions {
		return server.KafkaOptions{Standalone: true, Settings: []string{setting}}
	}
	return []takeoverScenario{
		{name: "static-voters"},
		{name: "standalone", setup: standalone},
		{name: "killed", setup: standalone, killed: true},
		{name: "killed-static-voters", killed: true},
		{name: "killed-after-a-deletion", setup: standalone, killed: true, prepare: deleteTopic},
		{name: "deleted-topic", setup: standalone, prepare: deleteTopic},
		{name: "snapshots", setup: with(snapshotBytes + "=2000")},
		{name: "from-4.0", prepare: upgradeFeatures,
			setup: server.KafkaOptions{Format: []string{"--release-version", "4.0"}}},
		{name: "of-3.3", classic: true,
			setup: server.KafkaOptions{Format: []string{"--release-version", "3.3"}}},
		{name: "access", prepare: configureAccess, describe: describeAccess, setup: with(kafkaAuthorizer),
			odradekArgs: []string{"--" + snapshotBytes, "2000"}},
		{name: "share-group", prepare: startSharing, resume: continueSharing,
			describe: describeShareGroup, checkOdradek: checkShareGroupIDReserved,
			setup: server.KafkaOptions{Standalone: true, Settings: []string{
				"share.coordinator.state.topic.num.partitions=3",
				"share.coordinator.state.topic.prune.interval.ms=500"}}},
		{name: "stray", setup: standalone, prepare: createStray},
		{name: "metadata-directory", setup: with("metadata.log.dir={dir}/meta"), odradekArgs: []string{},
			toOdradek: linkInto("meta"), toKafka: unlink},
		{name: "several-directories", setup: with("log.dirs={dir}/data,{dir}/second"),
			odradekArgs: []string{}, toOdradek: linkInto("second"), toKafka: unlink},
	}
}

// protocol returns the newest group protocol that the cluster supports.
func (sc *takeoverScenario) protocol() string {
	if sc.classic {
		return "classic"
	}
	return "consumer"
}

// takeoverCases start Apache Kafka from the class path and pass its log directory to Odradek and
// back. Records, configs, groups and offsets must be identical at each step. There is one case for
// each state in which Kafka can leave a directory, and one for a directory that Odradek created.
func takeoverCases() []suite.Case {
	all := []suite.Case{odradekFirstCase(), deadLettersCase()}
	for _, sc := range takeoverScenarios() {
		all = append(all, suite.Case{Name: "kafka-directory/" + sc.name,
			NeedsKafka: true, Timeout: takeoverTimeout,
			Run: func(ctx context.Context, s *suite.Suite) error {
				return takeOver(ctx, s, sc)
			}})
	}
	return all
}

// takeOver fills a directory with Kafka, and then migrates it to Odradek and back twice. Each
// broker must serve exactly the data that the previous broker left.
func takeOver(ctx context.Context, s *suite.Suite, sc takeoverScenario) error {
	dir := filepath.Join(s.Dir, "kafka-"+sc.name)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	k, err := server.NewKafka(ctx, s.Java, dir, sc.setup)
	if err != nil {
		return err
	}
	defer k.Kill()
	if err := k.Start(ctx); err != nil {
		return err
	}
	if err := fillKafka(ctx, s, k.Address, sc.protocol()); err != nil {
		return fmt.Errorf("fill Kafka: %w", err)
	}
	if sc.prepare != nil {
		if err := sc.prepare(ctx, s, k); err != nil {
			return err
		}
	}
	want, err := takeDump(ctx, s, k.Address)
	if err != nil {
		return err
	}
	described := ""
	if sc.describe != nil {
		if described, err = sc.describe(ctx, k.Address); err != nil {
			return err
		}
	}
	if sc.killed {
		k.Kill()
	} else if err := k.StopJVM(); err != nil {
		return err
	}
	for round := range 2 {
		if want, err = serveWithOdradek(ctx, s, sc, dir, want); err != nil {
			return fmt.Errorf("migrate from Kafka, round %d: %w", round+1, err)
		}
		if want, err = serveWithKafka(ctx, s, k, sc, want, described); err != nil {
			return fmt.Errorf("migrate back to Kafka, round %d: %w", round+1, err)
		}
	}
	return nil
}

// serveWithOdradek starts Odradek on Kafka's directory, verifies the data and writes more. It
// returns the resulting dump.
func serveWithOdradek(
	ctx context.Context, s *suite.Suite, sc takeoverScenario, dir string, want dump,
) (dump, error) {
	if sc.toOdradek != nil {
		if err := sc.toOdradek(dir); err != nil {
			return nil, err
		}
	}
	serve := odradekOnKafkaFile(s)
	if sc.odradekArgs != nil {
		serve = append(server.OdradekCommand(s.Binary), sc.odradekArgs...)
	}
	b, err := server.New(serve, dir)
	if err != nil {
		return nil, err
	}
	defer b.Kill()
	if err := b.Start(ctx); err != nil {
		return nil, err
	}
	if sc.checkOdradek != nil {
		if err := sc.checkOdradek(ctx, s, b); err != nil {
			return nil, err
		}
	}
	after, err := verifyAndWrite(ctx, s, b.Address, sc, want)
	if err != nil {
		return nil, fmt.Errorf("%w; broker output: %s", err, b.Output())
	}
	if err := b.Stop(); err != nil {
		return nil, err
	}
	if sc.toKafka != nil {
		err = sc.toKafka(dir)
	}
	return after, err
}

// odradekOnKafkaFile returns the command that runs Odradek with Kafka's properties file.
func odradekOnKafkaFile(s *suite.Suite) []string {
	return []string{s.Binary, "serve", "--config", "{dir}/kafka.properties",
		"--listeners", "PLAINTEXT://{address}", "--advertised.listeners", "PLAINTEXT://{address}"}
}

func serveWithKafka(
	ctx context.Context, s *suite.Suite, k *server.Broker, sc takeoverScenario, want dump,
	described string,
) (dump, error) {
	if err := k.Start(ctx); err != nil {
		return nil, err
	}
	if sc.describe != nil {
		// Retry, because Kafka lists groups before it has loaded all of them.
		if err := wait.For(ctx, suite.PollInterval, k.Timeout, func() error {
			got, err := sc.describe(ctx, k.Address)
			if err == nil && got != described {
				err = fmt.Errorf("after migrating back to Kafka: got %q, want %q", got, described)
			}
			return err
		}); err != nil {
			return nil, err
		}
	}
	after, err := verifyAndWrite(ctx, s, k.Address, sc, want)
	return after, errors.Join(err, k.StopJVM())
}

// verifyAndWrite compares a broker's data with want, writes more, and returns the new dump.
func verifyAndWrite(
	ctx context.Context, s *suite.Suite, address string, sc takeoverScenario, want dump,
) (dump, error) {
	got, err := takeDump(ctx, s, address)
	if err == nil {
		err = got.diff(want)
	}
	if err == nil && sc.resume != nil {
		err = sc.resume(ctx, address)
	}
	for _, step := range [][]string{
		{"produce", "plain", "-k", ":", "-q"},
		{"produce", keyedTopic, "-k", ":", "-q"},
		{"consume", "plain", "--group", "old", "--max", "50"},
		{"consume", "plain", "--group", "new", "--protocol", sc.protocol(), "--max", "50"},
		{"topics", "create", s.TopicName()},
	} {
		if err == nil {
			err = fillStep(ctx, s, address, step)
		}
	}
	if err != nil {
		return nil, err
	}
	return takeDump(ctx, s, address)
}

func deleteTopic(ctx context.Context, s *suite.Suite, k *server.Broker) error {
	return fillStep(ctx, s, k.Address, []string{"topics", "delete", "gone"})
}

// upgradeFeatures raises the cluster's feature levels to those of the running Kafka.
func upgradeFeatures(ctx context.Context, s *suite.Suite, k *server.Broker) error {
	_, err := s.Java.Run(ctx, nil, "features", "--bootstrap-server", k.Address, "upgrade",
		"--release-version", s.Java.Release)
	return err
}

// createStray adds the log of an unknown topic to the directory and restarts Kafka, which must
// rename it to *-stray.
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

// linkInto returns a function that creates a symbolic link in the first log directory for each
// partition in the directory other.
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

// unlink removes the links that linkInto created.
func unlink(dir string) error {
	entries, err := os.ReadDir(filepath.Join(dir, "data"))
	for _, e := range entries {
		if e.Type()&os.ModeSymlink != 0 {
			err = errors.Join(err, os.Remove(filepath.Join(dir, "data", e.Name())))
		}
	}
	return err
}
