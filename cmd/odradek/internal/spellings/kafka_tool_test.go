package spellings

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
)

func TestDeletionNeverPromptsAndCanBeForced(t *testing.T) {
	line, prompts := "", true
	RunKafkaTool(t.Context(), "kafka-topics", strings.Fields("--delete --force --topic t"),
		&cli.Console{InTerminal: true, Terminal: &bytes.Buffer{}, Err: io.Discard},
		func(_ context.Context, args []string, c *cli.Console) int {
			line, prompts = strings.Join(args, " "), c.InTerminal || c.Interactive()
			return 0
		})
	if line != "topics delete t --force" || prompts {
		t.Errorf("ran %q, with prompts: %v", line, prompts)
	}
}

func TestEmptyAddressIsPassedOn(t *testing.T) {
	line, err := translateTool("kafka-topics",
		strings.Fields("--delete --topic t --bootstrap-server="))
	if err != nil || strings.Join(line, "|") != "topics|delete|t|--bootstrap|" {
		t.Errorf("got %q, %v", line, err)
	}
}
