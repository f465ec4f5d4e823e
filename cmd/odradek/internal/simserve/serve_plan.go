package simserve

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/core/batch"
	"odradek/sim/apprun"
)

// parsePlan prepares the check of --input and --output, if there is one.
func (s *serveSetup) parsePlan(ctx context.Context, c *cli.Console) error {
	config := s.check
	if config.Inputs == nil {
		return nil
	}
	config.UserCheck = s.checkCommand != ""
	config.Duration = s.time
	config.Timeout = s.timeout
	err := cmp.Or(checkTopicNames("input", config.Inputs), checkTopicNames("output", config.Outputs))
	if err != nil {
		return err
	}
	for _, path := range s.recordsFiles {
		records, err := s.readRecords(ctx, c, path)
		if err != nil {
			return err
		}
		config.Records = append(config.Records, records)
	}
	if s.plan, err = apprun.NewPipelinePlan(config); err != nil {
		return &cli.Error{Message: err.Error(), Hint: matchHint(config, err)}
	}
	// The topics exist before --setup runs.
	for _, name := range s.plan.Topics() {
		if !slices.ContainsFunc(s.newTopics, func(t topic) bool { return t.name == name }) {
			s.newTopics = append(s.newTopics, topic{name, s.plan.Partitions})
		}
	}
	s.time = s.plan.Duration
	return nil
}

func checkTopicNames(flag string, names []string) error {
	for _, name := range names {
		if err := checkTopicName(flag, name); err != nil {
			return err
		}
	}
	return nil
}

// matchHint returns the remedy if err is about the IDs or keys of a file's records.
func matchHint(config apprun.PipelineConfig, err error) string {
	aboutIDs := strings.HasPrefix(err.Error(), "input record") ||
		strings.HasPrefix(err.Error(), "order per key")
	if config.Records == nil || !aboutIDs {
		return ""
	}
	hint := "select a unique part that the application copies to its output, such as " +
		"--match value or --match json:FIELD"
	hasKey := func(r apprun.Record) bool { return r.Key != nil }
	if !slices.ContainsFunc(slices.Concat(config.Records...), hasKey) {
		hint += "; lines have keys only with --key-separator or --records-json"
	}
	return hint
}

// readRecords reads a --records-file.
func (o *serveOptions) readRecords(ctx context.Context, c *cli.Console, path string) (
	[]apprun.Record, error) {
	var parsed []*kgo.Record
	var err error
	done := make(chan struct{})
	go func() { // a read from a terminal or a pipe cannot be cancelled
		parsed, err = o.format.Read(c, path, apprun.InputRecordsMax, apprun.InputBytesMax)
		close(done)
	}()
	select {
	case <-done:
	case <-ctx.Done():
		return nil, cli.ErrInterrupted
	}
	records := make([]apprun.Record, len(parsed))
	for i, r := range parsed {
		records[i] = apprun.Record{Key: r.Key, Value: r.Value}
		for _, h := range r.Headers {
			records[i].Headers = append(records[i].Headers, batch.Header{Key: h.Key, Value: h.Value})
		}
	}
	return records, err
}
