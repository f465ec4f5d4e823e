package suite

import (
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"time"

	"odradek/cmd/conformance/internal/clients"
	"odradek/cmd/conformance/internal/java"
	"odradek/cmd/conformance/internal/member"
	"odradek/cmd/conformance/internal/server"
)

// Suite is one run.
type Suite struct {
	Dir       string
	Binary    string // our own command line, and the broker
	Bootstrap string
	Broker    *server.Broker // nil when it is not ours to stop
	Only      *regexp.Regexp
	Timeout   time.Duration
	Keep      string // where what members said goes; empty for nowhere
	Out       io.Writer
	RunID     int64 // in topic names, so that runs don't meet

	Clients []clients.Client
	Kcat    *clients.Kcat // nil if kcat is unavailable
	Java    *java.Tools   // nil when Kafka's own tools are not here
	Missing []string      // why clients are skipped

	programs []*member.Program // of groups; nil until some case wants them
	// ConsumerProtocol: the broker serves groups of KIP-848.
	ConsumerProtocol bool

	topics                  int
	passed, failed, skipped int
}

// New returns a suite that keeps its files in dir and prints to out.
func New(dir string, out io.Writer) *Suite {
	return &Suite{Dir: dir, Out: out, Timeout: CaseTimeout, RunID: time.Now().UnixNano() % 1e9}
}

// TopicName is the name of a topic that is not there yet.
func (s *Suite) TopicName() string {
	s.topics++
	return fmt.Sprintf("conformance-%d-%d", s.RunID, s.topics)
}

// CreateTopic makes a fresh topic with our own command line.
func (s *Suite) CreateTopic(ctx context.Context, partitions int, configs ...string) (string,
	error) {
	name := s.TopicName()
	args := []string{"topics", "create", name, "--partitions", fmt.Sprint(partitions)}
	for _, config := range configs {
		args = append(args, "--config", config)
	}
	_, err := s.Odradek(ctx, nil, args...)
	return name, err
}

// Odradek runs our own command line.
func (s *Suite) Odradek(ctx context.Context, stdin []byte, args ...string) ([]byte, error) {
	return s.CLI().Run(ctx, stdin, args...)
}

// WriteFile writes a file of the run.
func (s *Suite) WriteFile(name string, data []byte) (string, error) {
	path := s.Dir + "/" + name
	return path, os.WriteFile(path, data, 0o600)
}
