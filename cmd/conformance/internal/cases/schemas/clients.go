package schemas

import (
	"bytes"
	"context"
	"embed"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/conformance/internal/command"
	"odradek/cmd/conformance/internal/suite"
)

//go:embed files
var files embed.FS

// order is the value of every record.
const order = `{"id":7,"customer":{"name":"Zoë"}}`

// format has a format's names: for its files, the reference to customer and a numeric type.
type format struct{ name, extension, reference, number string }

var formats = []format{
	{"AVRO", ".avsc", "shop.Customer", "double"},
	{"PROTOBUF", ".proto", "customer.proto", "double"},
	{"JSON", ".json", "customer.json", "number"},
}

// program is a script that uses a client library. Its arguments are the registry's URL, a prefix
// for its topics and the value to write. It decodes the records on its stdin, then encodes and
// decodes records of its own, and prints each one as a line of JSON.
type program struct {
	script  string
	install func(ctx context.Context, script string) (command []string, err error)
	writes  int
}

type record struct {
	Format  string `json:"format"`
	Topic   string `json:"topic"`
	Message string `json:"message"` // of Protobuf
	Value   string `json:"value"`   // in hex
	Header  string `json:"header"`  // in hex; empty in the prefix format

	Decoded json.RawMessage `json:"decoded,omitempty"`
}

// exchange checks that the program reads the CLI's records, and that the CLI reads the program's.
func (p program) exchange(ctx context.Context, s *suite.Suite, i *instance) error {
	prefix := s.TopicName()
	if err := os.CopyFS(filepath.Join(s.Dir, prefix), files); err != nil {
		return err
	}
	dir := filepath.Join(s.Dir, prefix, "files")
	words, err := p.install(ctx, filepath.Join(dir, p.script))
	if err != nil {
		return fmt.Errorf("%w: %w", suite.ErrSkip, err)
	}
	var input bytes.Buffer
	for _, f := range formats {
		r, err := produceWithCLI(ctx, s, i, dir, f)
		if err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
		if err := json.NewEncoder(&input).Encode(r); err != nil {
			return err
		}
	}
	words = append(words, i.url, prefix, order)
	output, err := command.Output(ctx, input.Bytes(), words[0], words[1:]...)
	if err != nil {
		return err
	}
	lines := slices.Collect(bytes.Lines(output))
	if len(lines) != len(formats)+p.writes {
		return fmt.Errorf("%d records, want %d", len(lines), len(formats)+p.writes)
	}
	for _, line := range lines {
		var r record
		if err := json.Unmarshal(line, &r); err != nil {
			return err
		}
		if !isOrder(r.Decoded) {
			return fmt.Errorf("the client decoded another value: %s", line)
		}
		if err := consumeWithCLI(ctx, s, i, r); err != nil {
			return fmt.Errorf("%s: %w", bytes.TrimSpace(line), err)
		}
	}
	return nil
}

// produceWithCLI registers a format's files, and returns the record that `produce` writes.
func produceWithCLI(
	ctx context.Context, s *suite.Suite, i *instance, dir string, f format,
) (record, error) {
	topic, err := s.CreateTopic(ctx, 1)
	if err != nil {
		return record{}, err
	}
	customer := "customers" + f.extension
	for _, arguments := range [][]string{
		{customer, filepath.Join(dir, "customer"+f.extension)},
		{topic + "-value", filepath.Join(dir, "order"+f.extension),
			"--reference", f.reference + "=" + customer + "@1"},
	} {
		_, err := command.Output(ctx, nil, s.Binary,
			append([]string{"schemas", "register", "--registry-url", i.url}, arguments...)...)
		if err != nil {
			return record{}, err
		}
	}
	_, err = s.Odradek(ctx, []byte(order), "produce", topic, "--value-schema", "latest",
		"--registry-url", i.url)
	if err != nil {
		return record{}, err
	}
	client, err := s.Franz().Open(kgo.ConsumeTopics(topic))
	if err != nil {
		return record{}, err
	}
	defer client.Close()
	fetches := client.PollRecords(ctx, 1)
	if err := fetches.Err(); err != nil {
		return record{}, err
	}
	return record{Format: f.name, Topic: topic, Message: "shop.Order",
		Value: hex.EncodeToString(fetches.Records()[0].Value)}, nil
}

// consumeWithCLI writes a record to a new topic, and checks the output of `consume --decode`.
func consumeWithCLI(ctx context.Context, s *suite.Suite, i *instance, r record) error {
	topic, err := s.CreateTopic(ctx, 1)
	if err != nil {
		return err
	}
	raw := &kgo.Record{Topic: topic}
	if raw.Value, err = hex.DecodeString(r.Value); err != nil {
		return err
	}
	if header, err := hex.DecodeString(r.Header); err != nil {
		return err
	} else if len(header) > 0 {
		raw.Headers = []kgo.RecordHeader{{Key: "__value_schema_id", Value: header}}
	}
	client, err := s.Franz().Open()
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.ProduceSync(ctx, raw).FirstErr(); err != nil {
		return err
	}
	output, err := s.Odradek(ctx, nil, "consume", topic, "--decode", "--registry-url", i.url)
	if err == nil && !isOrder(output) {
		err = fmt.Errorf("consume --decode printed %q", output)
	}
	return err
}

func isOrder(document []byte) bool {
	var got, want any
	return json.Unmarshal(document, &got) == nil && json.Unmarshal([]byte(order), &want) == nil &&
		reflect.DeepEqual(got, want)
}
