package cases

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

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

// rejectionTimeout is how long a broker may take to reject a directory and exit.
const rejectionTimeout = time.Minute

// logDirCases check that Odradek rejects an unusable log directory with a short error message, and
// leaves a cleanly stopped one in a state that Apache Kafka accepts.
func logDirCases() []suite.Case {
	all := []suite.Case{{Name: "directory/in-use",
		Run: func(ctx context.Context, s *suite.Suite) error {
			if s.Broker == nil {
				return suite.ErrExternal
			}
			return checkRejected(ctx, s, filepath.Join(s.Broker.Dir, "data"), nil, "in use by process")
		}}}
	all = append(all, suite.Case{Name: "directory/left-for-kafka", Run: usableByKafka})
	for _, r := range badDirectories() {
		all = append(all, suite.Case{Name: "directory/" + r.name,
			Run: func(ctx context.Context, s *suite.Suite) error {
				dir, err := stoppedBrokerDir(ctx, s, r.name, r.killed)
				if err != nil {
					return err
				}
				data := filepath.Join(dir, "data")
				if r.corrupt != nil {
					if err := r.corrupt(data); err != nil {
						return err
					}
				}
				err = checkRejected(ctx, s, data, r.settings, r.want)
				if stat, statErr := os.Stat(data); err == nil && !r.killed && statErr == nil && stat.IsDir() {
					err = checkOnlyPartitions(data)
				}
				return err
			}})
	}
	return all
}

// badDirectory describes a log directory that the broker must reject.
type badDirectory struct {
	name string
	// corrupt, if set, modifies the directory after the broker has stopped.
	corrupt func(dir string) error
	// killed selects kill -9 instead of a clean shutdown. Most cases shut down cleanly, because
	// journal replay after a kill might repair the corruption.
	killed bool
	// settings are extra arguments for the broker. Its error message must contain want.
	settings []string
	want     string
}

var errRoot = fmt.Errorf("%w: file permissions do not apply to root", suite.ErrSkip)

func badDirectories() []badDirectory {
	return []badDirectory{
		{name: "another-node", settings: []string{"--node.id", "7"}, want: "belongs to node.id 1"},
		{name: "not-a-directory", want: "not a directory", corrupt: func(dir string) error {
			return errors.Join(os.RemoveAll(dir), os.WriteFile(dir, []byte("x"), 0o600))
		}},
		{name: "unreadable", want: "permission denied", corrupt: func(dir string) error {
			if os.Geteuid() == 0 {
				return errRoot
			}
			return os.Chmod(dir, 0)
		}},
		{name: "corrupt-properties", want: "meta.properties", corrupt: func(dir string) error {
			return os.WriteFile(filepath.Join(dir, "meta.properties"), []byte("garbage\n"), 0o600)
		}},
		{name: "corrupt-metadata", want: "metadata log", corrupt: func(dir string) error {
			return flipBits(filepath.Join(dir, "__cluster_metadata-0", "00000000000000000000.log"), 300)
		}},
		{name: "corrupt-journal", killed: true, want: "corrupt journal", corrupt: func(dir string) error {
			return flipBits(filepath.Join(dir, "journal", "base"), 20)
		}},
		{name: "missing-journal", killed: true, want: "missing journal", corrupt: func(dir string) error {
			return os.RemoveAll(filepath.Join(dir, "journal"))
		}},
	}
}

// usableByKafka checks that a clean shutdown leaves a directory on which Apache Kafka can start.
func usableByKafka(ctx context.Context, s *suite.Suite) error {
	dir, err := stoppedBrokerDir(ctx, s, "left", false)
	if err != nil {
		return err
	}
	data := filepath.Join(dir, "data")
	if _, err := os.Stat(filepath.Join(data, ".kafka_cleanshutdown")); err != nil {
		return fmt.Errorf("the clean shutdown marker for Kafka is missing: %w", err)
	}
	if err := checkOnlyPartitions(data); err != nil {
		return err
	}
	b, err := server.StartOdradek(ctx, s.Binary, dir)
	if err != nil {
		return err
	}
	return b.Stop()
}

// checkOnlyPartitions checks that every subdirectory is named like a partition. Kafka does not
// start otherwise.
func checkOnlyPartitions(data string) error {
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

// stoppedBrokerDir starts a broker in a new directory, stops or kills it, and returns the
// directory.
func stoppedBrokerDir(
	ctx context.Context, s *suite.Suite, name string, killed bool,
) (string, error) {
	dir := filepath.Join(s.Dir, name)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return "", err
	}
	b, err := server.StartOdradek(ctx, s.Binary, dir)
	if err != nil {
		return "", err
	}
	if killed {
		b.Kill()
		return dir, nil
	}
	return dir, b.Stop()
}

// checkRejected starts a broker, which must exit with status 1 and a short message that contains
// want.
func checkRejected(
	ctx context.Context, s *suite.Suite, data string, settings []string, want string,
) error {
	ctx, cancel := context.WithTimeout(ctx, rejectionTimeout)
	defer cancel()
	arguments := append([]string{"serve", "--listeners", "PLAINTEXT://127.0.0.1:0",
		"--log.dirs", data}, settings...)
	out, err := exec.CommandContext(ctx, s.Binary, arguments...).CombinedOutput()
	output := strings.TrimSpace(string(out))
	var exit *exec.ExitError
	switch {
	case err == nil || !errors.As(err, &exit) || exit.ExitCode() != 1:
		return fmt.Errorf("the broker exited with %v, want status 1; output: %s", err,
			tools.Excerpt(output))
	case !strings.Contains(output, want):
		return fmt.Errorf("want %q in the output: %s", want, tools.Excerpt(output))
	case strings.Count(output, "\n") > 2:
		return fmt.Errorf("the error message has too many lines: %s", tools.Excerpt(output))
	}
	return nil
}

// flipBits corrupts 16 bytes of a file.
func flipBits(path string, at int64) error {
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
