package clients

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"

	"odradek/dev/conformance/internal/tools"
)

// Kcat is kcat, a command-line client built on librdkafka.
type Kcat struct{ Bootstrap string }

// Name implements Client.
func (c *Kcat) Name() string { return "kcat" }

// Codecs implements Client.
func (c *Kcat) Codecs() []string { return AllCodecs }

// Run runs kcat against the broker and returns its stdout.
func (c *Kcat) Run(ctx context.Context, stdin []byte, args ...string) ([]byte, error) {
	return tools.Output(ctx, stdin, "kcat", append(args, "-b", c.Bootstrap)...)
}

// Produce implements Client.
func (c *Kcat) Produce(ctx context.Context, topic, codec, file string) error {
	_, err := c.Run(ctx, nil, "-P", "-t", topic, "-p", "0", "-z", codec,
		"-X", "acks=all", "-X", "enable.idempotence=true", "-l", file)
	return err
}

// Consume implements Client.
func (c *Kcat) Consume(ctx context.Context, topic string, to io.Writer) error {
	return tools.Stream(ctx, nil, to, "kcat", "-C", "-t", topic, "-p", "0", "-o", "beginning", "-e",
		"-q", "-b", c.Bootstrap)
}

// ProduceRecords runs kcat once per record, because its flags for headers and nulls apply to every
// record of an invocation.
func (c *Kcat) ProduceRecords(ctx context.Context, topic string, records []Record) error {
	for _, r := range records {
		args := []string{"-P", "-t", topic, "-p", "0", "-X", "acks=all", "-K", "|"}
		for _, h := range r.Headers {
			args = append(args, "-H", h[0]+"="+h[1])
		}
		key, value := "", ""
		if r.Key == nil || r.Value == nil {
			args = append(args, "-Z") // send empty fields as null
		}
		if r.Key != nil {
			key = *r.Key
		}
		if r.Value != nil {
			value = *r.Value
		}
		if _, err := c.Run(ctx, []byte(key+"|"+value+"\n"), args...); err != nil {
			return err
		}
	}
	return nil
}

// ConsumeRecords implements RecordClient.
func (c *Kcat) ConsumeRecords(ctx context.Context, topic string) ([]Record, error) {
	out, err := c.Run(ctx, nil, "-C", "-t", topic, "-p", "0", "-o", "beginning", "-e", "-q", "-J")
	if err != nil {
		return nil, err
	}
	var records []Record
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var line struct {
			Key     *string
			Payload *string
			Headers []string // name, value, name, value
		}
		if err := decoder.Decode(&line); err != nil {
			return nil, fmt.Errorf("kcat -J: %w", err)
		}
		r := Record{Key: line.Key, Value: line.Payload}
		for i := 0; i+1 < len(line.Headers); i += 2 {
			r.Headers = append(r.Headers, [2]string{line.Headers[i], line.Headers[i+1]})
		}
		records = append(records, r)
	}
	return records, nil
}
