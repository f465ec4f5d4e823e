package testserver

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf16"
)

const (
	startScript   = "kafka-server-start"
	storageScript = "kafka-storage"
	// kafkaClusterID is 16 bytes in base64.
	kafkaClusterID = "odradekJepsenClusterAA"
)

// KafkaDistribution runs KRaft nodes from an unpacked Apache Kafka distribution, through the
// distribution's own scripts, whose absolute paths it holds. It writes nothing into the
// distribution.
type KafkaDistribution struct{ start, storage string }

// FindKafka returns the distribution for its directory, its bin directory or its start script. It
// returns nil if path names another program, and an error if it names nothing that can be run.
func FindKafka(path string) (*KafkaDistribution, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return findIn(path)
	}
	program, err := exec.LookPath(path)
	if err != nil {
		return nil, err
	}
	if program, err = filepath.Abs(program); err != nil {
		return nil, err
	}
	// The scripts find their jars relative to the name by which they are called.
	if target, err := filepath.EvalSymlinks(program); err == nil && isStartScript(target) {
		program = target
	}
	if !isStartScript(program) {
		return nil, nil
	}
	storage := filepath.Join(filepath.Dir(program), storageScript+filepath.Ext(program))
	if _, err := exec.LookPath(storage); err != nil {
		return nil, fmt.Errorf("%s needs an executable %s to format its storage", path, storage)
	}
	return &KafkaDistribution{start: program, storage: storage}, nil
}

// isStartScript also accepts the name without .sh, which Confluent and Homebrew install.
func isStartScript(path string) bool {
	return strings.TrimSuffix(filepath.Base(path), ".sh") == startScript
}

func findIn(dir string) (*KafkaDistribution, error) {
	for _, pattern := range []string{"%s/bin/%s.sh", "%s/bin/%s", "%s/%s.sh", "%s/%s"} {
		path := fmt.Sprintf(pattern, dir, startScript)
		if info, err := os.Stat(path); err == nil && !info.IsDir() {
			return FindKafka(path)
		}
	}
	return nil, fmt.Errorf("%s is a directory without bin/%s.sh", dir, startScript)
}

// Format writes a node's server.properties into dir, and returns the command that formats its
// storage. arguments alternate between --NAME and VALUE, and the last value of a name applies.
func (d *KafkaDistribution) Format(dir string, arguments []string) (*exec.Cmd, error) {
	var text strings.Builder
	for pair := range slices.Chunk(arguments, 2) {
		name, isFlag := strings.CutPrefix(pair[0], "--")
		if !isFlag || len(pair) < 2 {
			return nil, fmt.Errorf("broker setting %q: expected --NAME VALUE", pair[0])
		}
		fmt.Fprintf(&text, "%s=%s\n", escapeProperty(name), escapeProperty(pair[1]))
	}
	if err := os.WriteFile(propertiesPath(dir), []byte(text.String()), 0o600); err != nil {
		return nil, err
	}
	return kafkaCommand(dir, d.storage, "format", "-t", kafkaClusterID, "-c", propertiesPath(dir)), nil
}

// Server returns the command that runs a formatted node in the foreground.
func (d *KafkaDistribution) Server(dir string) *exec.Cmd {
	return kafkaCommand(dir, d.start, propertiesPath(dir))
}

func propertiesPath(dir string) string { return filepath.Join(dir, "server.properties") }

// kafkaCommand keeps the nodes from sharing log files or a JMX port. dir must be absolute. LOG_DIR
// is relative, because the scripts split it at spaces.
func kafkaCommand(dir, script string, arguments ...string) *exec.Cmd {
	c := exec.Command(script, arguments...)
	c.Dir = dir
	c.Env = append(c.Environ(), "LOG_DIR=logs", "JMX_PORT=")
	return c
}

// escapeProperty encodes text for java.util.Properties, which reads ISO 8859-1.
func escapeProperty(text string) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(text)) {
		if unit <= ' ' || unit > '~' || unit == '\\' {
			fmt.Fprintf(&b, `\u%04x`, unit)
		} else {
			b.WriteByte(byte(unit))
		}
	}
	return b.String()
}
