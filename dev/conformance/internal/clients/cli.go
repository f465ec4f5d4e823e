package clients

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"

	"odradek/dev/conformance/internal/tools"
)

// CLI is the odradek command line.
type CLI struct{ Binary, Bootstrap string }

// Run runs an odradek command against the broker and returns its stdout.
func (c *CLI) Run(ctx context.Context, stdin []byte, args ...string) ([]byte, error) {
	return tools.Output(ctx, stdin, c.Binary, append(args, "--bootstrap", c.Bootstrap)...)
}

// Name implements Client.
func (c *CLI) Name() string { return "odradek" }

// Codecs implements Client.
func (c *CLI) Codecs() []string { return AllCodecs }

// Produce implements Client.
func (c *CLI) Produce(ctx context.Context, topic, codec, file string) error {
	_, err := c.Run(ctx, nil, "produce", topic, "--raw", "--file", file, "--codec", codec)
	return err
}

// Consume implements Client.
func (c *CLI) Consume(ctx context.Context, topic string, to io.Writer) error {
	return tools.Stream(ctx, nil, to, c.Binary, "consume", topic, "--bootstrap", c.Bootstrap)
}

// ProduceRecords runs the command once per record, because --header applies to every record of an
// invocation.
func (c *CLI) ProduceRecords(ctx context.Context, topic string, records []Record) error {
	for _, r := range records {
		args := []string{"produce", topic, "--raw", "--key-separator", "|", "--null", "<null>"}
		for _, h := range r.Headers {
			args = append(args, "--header", h[0]+"="+h[1])
		}
		line := orNull(r.Key) + "|" + orNull(r.Value)
		if _, err := c.Run(ctx, []byte(line), args...); err != nil {
			return err
		}
	}
	return nil
}

func orNull(text *string) string {
	if text == nil {
		return "<null>"
	}
	return *text
}

// ConsumeRecords implements RecordClient.
func (c *CLI) ConsumeRecords(ctx context.Context, topic string) ([]Record, error) {
	out, err := c.Run(ctx, nil, "consume", topic, "--json")
	if err != nil {
		return nil, err
	}
	var records []Record
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var line struct {
			Key, Value *string
			Headers    []struct{ Name, Value string }
		}
		if err := decoder.Decode(&line); err != nil {
			return nil, fmt.Errorf("consume --json: %w", err)
		}
		r := Record{Key: line.Key, Value: line.Value}
		for _, h := range line.Headers {
			r.Headers = append(r.Headers, [2]string{h.Name, h.Value})
		}
		records = append(records, r)
	}
	return records, nil
}
