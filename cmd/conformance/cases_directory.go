package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// refusalTime is how long a broker may take to refuse a directory.
const refusalTime = 20 * time.Second

// refusal is a data directory that must not be served, and why.
type refusal struct {
	name string
	// spoil makes the directory what it is; it has the files of a broker that
	// was stopped: what is spoiled after a kill, the journal may mend.
	spoil func(dir string) error
	// killed has the broker killed instead.
	killed bool
	// settings are further arguments, says what the refusal must contain.
	settings []string
	says     string
}

var errNotReadable = fmt.Errorf("%w: file permissions do not apply to root", errSkip)

func refusals() []refusal {
	return []refusal{
		{name: "another-node", settings: []string{"--node.id", "7"}, says: "belongs to node.id 1"},
		{name: "not-a-directory", says: "not a directory", spoil: func(dir string) error {
			return errors.Join(os.RemoveAll(dir), os.WriteFile(dir, []byte("x"), 0o600))
		}},
		{name: "unreadable", says: "permission denied", spoil: func(dir string) error {
			if os.Geteuid() == 0 {
				return errNotReadable
			}
			return os.Chmod(dir, 0)
		}},
		{name: "corrupt-properties", says: "meta.properties", spoil: func(dir string) error {
			return os.WriteFile(filepath.Join(dir, "meta.properties"), []byte("garbage\n"), 0o600)
		}},
		{name: "corrupt-metadata", says: "metadata log", spoil: func(dir string) error {
			return flip(filepath.Join(dir, "__cluster_metadata-0", "00000000000000000000.log"), 300)
		}},
		{name: "corrupt-journal", killed: true, says: "corrupt journal", spoil: func(dir string) error {
			return flip(filepath.Join(dir, "journal", "base"), 20)
		}},
		{name: "missing-journal", killed: true, says: "missing journal", spoil: func(dir string) error {
			return os.RemoveAll(filepath.Join(dir, "journal"))
		}},
	}
}

// directoryCases start brokers on directories that they must refuse.
func (s *suite) directoryCases() []testCase {
	all := []testCase{{"directory/in-use", func(ctx context.Context) error {
		if s.broker == nil {
			return errNotOurs
		}
		return s.refused(ctx, filepath.Join(s.broker.dir, "data"), nil, "in use by process")
	}}}
	all = append(all, testCase{"directory/left-for-kafka", s.leftForKafka})
	for _, r := range refusals() {
		all = append(all, testCase{"directory/" + r.name, func(ctx context.Context) error {
			dir, err := s.endedBroker(ctx, r.name, r.killed)
			if err != nil {
				return err
			}
			data := filepath.Join(dir, "data")
			if r.spoil != nil {
				if err := r.spoil(data); err != nil {
					return err
				}
			}
			err = s.refused(ctx, data, r.settings, r.says)
			if stat, statErr := os.Stat(data); err == nil && !r.killed && statErr == nil && stat.IsDir() {
				err = onlyPartitions(data)
			}
			return err
		}})
	}
	return all
}

// leftForKafka checks that a broker which was stopped leaves nothing that keeps Apache Kafka
// from starting on the directory: it takes every directory in there for a partition's.
func (s *suite) leftForKafka(ctx context.Context) error {
	dir, err := s.endedBroker(ctx, "left", false)
	if err != nil {
		return err
	}
	data := filepath.Join(dir, "data")
	if _, err := os.Stat(filepath.Join(data, ".kafka_cleanshutdown")); err != nil {
		return fmt.Errorf("the clean shutdown marker for Kafka is missing: %w", err)
	}
	if err := onlyPartitions(data); err != nil {
		return err
	}
	b, err := startBroker(ctx, s.binary, dir)
	if err != nil {
		return err
	}
	return errors.Join(b.stop(), b.log.Close())
}

// onlyPartitions checks that every directory has the name of a partition's: Kafka does not start
// where there is another one.
func onlyPartitions(data string) error {
	entries, err := os.ReadDir(data)
	if err != nil {
		return err
	}
	partition := regexp.MustCompile(`^.+-\d+$`)
	for _, e := range entries {
		if e.IsDir() && !partition.MatchString(e.Name()) {
			return fmt.Errorf("leftover directory %s would be rejected by Kafka", e.Name())
		}
	}
	return nil
}

// endedBroker is the directory of a broker that was stopped, or killed.
func (s *suite) endedBroker(ctx context.Context, name string, killed bool) (string, error) {
	dir := filepath.Join(s.dir, name)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return "", err
	}
	b, err := startBroker(ctx, s.binary, dir)
	if err != nil {
		return "", err
	}
	if killed {
		b.kill()
		return dir, b.log.Close()
	}
	return dir, errors.Join(b.stop(), b.log.Close())
}

// refused starts a broker that must end by itself, with a sentence.
func (s *suite) refused(ctx context.Context, data string, settings []string, says string) error {
	ctx, cancel := context.WithTimeout(ctx, refusalTime)
	defer cancel()
	arguments := append([]string{"serve", "--listeners", "PLAINTEXT://127.0.0.1:0",
		"--log.dirs", data}, settings...)
	out, err := exec.CommandContext(ctx, s.binary, arguments...).CombinedOutput()
	said := strings.TrimSpace(string(out))
	var exit *exec.ExitError
	switch {
	case err == nil || !errors.As(err, &exit) || exit.ExitCode() != 1:
		return fmt.Errorf("the broker exited with %v, want status 1; output: %s", err, excerpt(said))
	case !strings.Contains(said, says):
		return fmt.Errorf("want %q in the output: %s", says, excerpt(said))
	case strings.Count(said, "\n") > 2:
		return fmt.Errorf("the error message has too many lines: %s", excerpt(said))
	}
	return nil
}

// flip spoils some bytes of a file.
func flip(path string, at int64) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	bytes := make([]byte, 16)
	if _, err := f.ReadAt(bytes, at); err != nil {
		return err
	}
	for i := range bytes {
		bytes[i] ^= 0x55
	}
	_, err = f.WriteAt(bytes, at)
	return err
}
