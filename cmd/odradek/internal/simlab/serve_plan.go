package simlab

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/core/batch"
	"odradek/internal/lab"
)

// parsePlan prepares the check of --input and --output, if there is one.
func (s *serveSetup) parsePlan(ctx context.Context, c *cli.Console) error {
	config := s.check
	if config.Input == "" {
		return nil
	}
	config.Duration = s.time
	config.Timeout = s.timeout
	err := cmp.Or(checkTopicName("input", config.Input), checkTopicName("output", config.Output))
	if err == nil && s.recordsFile != "" {
		config.Records, err = s.readRecords(ctx, c)
	}
	if err != nil {
		return err
	}
	if s.plan, err = lab.NewPipelinePlan(config); err != nil {
		return &cli.Error{Message: err.Error(), Hint: matchHint(config, err)}
	}
	s.time = s.plan.Duration
	return nil
}

// matchHint returns the remedy if err is about the IDs or keys of a file's records.
func matchHint(config lab.PipelineConfig, err error) string {
	if len(config.Records) == 0 || !strings.Contains(err.Error(), "input record") {
		return ""
	}
	hint := "select a unique part that the application copies to its output, such as " +
		"--match value or --match json:FIELD"
	if !slices.ContainsFunc(config.Records, func(r lab.Record) bool { return r.Key != nil }) {
		hint += "; lines have keys only with --key-separator or --records-json"
	}
	return hint
}

// readRecords reads --records-file. The result is not nil, which would select generated records.
func (o *serveOptions) readRecords(ctx context.Context, c *cli.Console) ([]lab.Record, error) {
	var parsed []*kgo.Record
	var err error
	done := make(chan struct{})
	go func() { // a read from a terminal or a pipe cannot be cancelled
		parsed, err = o.format.Read(c, o.recordsFile, lab.InputRecordsMax, lab.InputBytesMax)
		close(done)
	}()
	select {
	case <-done:
	case <-ctx.Done():
		return nil, cli.ErrInterrupted
	}
	records := make([]lab.Record, len(parsed))
	for i, r := range parsed {
		records[i] = lab.Record{Key: r.Key, Value: r.Value}
		for _, h := range r.Headers {
			records[i].Headers = append(records[i].Headers, batch.Header{Key: h.Key, Value: h.Value})
		}
	}
	return records, err
}
