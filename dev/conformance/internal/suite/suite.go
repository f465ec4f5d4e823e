package suite

import (
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"time"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/tools"
)

// Suite is the state that the cases of one run share. It is not safe for concurrent use.
type Suite struct {
	Dir       string
	Binary    string // path of odradek
	Bootstrap string
	Broker    *server.Broker // nil for an external broker
	Only      *regexp.Regexp
	OnlyKafka bool // selects the cases that need Kafka, and fails the run if one is skipped
	Timeout   time.Duration
	Keep      string // directory in which cases save their output; empty if none is kept
	Out       io.Writer
	RunID     int64 // makes topic names unique across runs

	Clients []clients.Client
	Kcat    *clients.Kcat // nil if kcat is unavailable
	Java    *tools.Java   // nil if Kafka's tools are unavailable
	Missing []string      // the reasons why clients are unavailable

	programs []*clients.MemberProgram // cached by MemberPrograms
	// ConsumerProtocol is set if the broker supports KIP-848 groups.
	ConsumerProtocol bool

	topics                  int
	passed, failed, skipped int
}

// New returns a suite that keeps its files in dir and prints to out.
func New(dir string, out io.Writer) *Suite {
	return &Suite{Dir: dir, Out: out, Timeout: CaseTimeout, RunID: time.Now().UnixNano() % 1e9}
}

// TopicName returns an unused topic name.
func (s *Suite) TopicName() string {
	s.topics++
	return fmt.Sprintf("conformance-%d-%d", s.RunID, s.topics)
}

// CreateTopic creates a topic with a new name, and returns the name.
func (s *Suite) CreateTopic(
	ctx context.Context, partitions int, configs ...string,
) (string, error) {
	name := s.TopicName()
	args := []string{"topics", "create", name, "--partitions", fmt.Sprint(partitions)}
	for _, config := range configs {
		args = append(args, "--config", config)
	}
	_, err := s.Odradek(ctx, nil, args...)
	return name, err
}

// Odradek runs an odradek command against the broker and returns its stdout.
func (s *Suite) Odradek(ctx context.Context, stdin []byte, args ...string) ([]byte, error) {
	return s.CLI().Run(ctx, stdin, args...)
}

// WriteFile writes a file in Dir and returns its path.
func (s *Suite) WriteFile(name string, data []byte) (string, error) {
	path := s.Dir + "/" + name
	return path, os.WriteFile(path, data, 0o600)
}
