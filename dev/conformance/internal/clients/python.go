package clients

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"odradek/dev/conformance/internal/tools"
)

//go:embed client.py
var pythonScript string

// Python is kafka-python, an implementation in pure Python.
type Python struct {
	bootstrap string
	script    string
}

// NewPython writes the client's script to dir.
func NewPython(dir, bootstrap string) (*Python, error) {
	c := &Python{bootstrap: bootstrap, script: filepath.Join(dir, "client.py")}
	return c, os.WriteFile(c.script, []byte(pythonScript), 0o600)
}

// Name implements Client.
func (c *Python) Name() string { return "kafka-python" }

// Codecs returns only the codecs that work with Debian's python3-kafka alone. The other codecs need
// extra packages.
func (c *Python) Codecs() []string { return []string{"none", "gzip"} }

func (c *Python) run(ctx context.Context, stdin []byte, args ...string) ([]byte, error) {
	return tools.Output(ctx, stdin, tools.Python,
		append([]string{c.script, c.bootstrap}, args...)...)
}

// Produce implements Client.
func (c *Python) Produce(ctx context.Context, topic, codec, file string) error {
	_, err := c.run(ctx, nil, "produce", topic, codec, file)
	return err
}

// Consume implements Client.
func (c *Python) Consume(ctx context.Context, topic string, to io.Writer) error {
	return tools.Stream(ctx, nil, to, tools.Python, c.script, c.bootstrap, "consume", topic)
}

// ProduceRecords implements RecordClient.
func (c *Python) ProduceRecords(ctx context.Context, topic string, records []Record) error {
	encoded, err := json.Marshal(records)
	if err != nil {
		return err
	}
	_, err = c.run(ctx, encoded, "produce-records", topic)
	return err
}

// ConsumeRecords implements RecordClient.
func (c *Python) ConsumeRecords(ctx context.Context, topic string) ([]Record, error) {
	out, err := c.run(ctx, nil, "consume-records", topic)
	if err != nil {
		return nil, err
	}
	var records []Record
	if err := json.Unmarshal(out, &records); err != nil {
		return nil, fmt.Errorf("kafka-python: %w", err)
	}
	return records, nil
}
