package cases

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

	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

//go:embed serializers
var schemaFiles embed.FS

// orderJSON is the value of every record that schemaCases exchange.
const orderJSON = `{"id":7,"customer":{"name":"Zoë"}}`

// schemaFormat has a format's names: for its files, the reference to customer and a numeric type.
type schemaFormat struct{ name, extension, reference, number string }

var schemaFormats = []schemaFormat{
	{"AVRO", ".avsc", "shop.Customer", "double"},
	{"PROTOBUF", ".proto", "customer.proto", "double"},
	{"JSON", ".json", "customer.json", "number"},
}

// serializerProgram is a script that uses a client library. Its arguments are the registry's URL, a
// prefix for its topics and the value to write. It decodes the records on its stdin, then encodes
// and decodes records of its own, and prints each one as a line of JSON.
type serializerProgram struct {
	script  string
	install func(ctx context.Context, script string) (command []string, err error)
	writes  int
}

type encodedRecord struct {
	Format  string `json:"format"`
	Topic   string `json:"topic"`
	Message string `json:"message"` // of Protobuf
	Value   string `json:"value"`   // in hex
	Header  string `json:"header"`  // in hex; empty in the prefix format

	Decoded json.RawMessage `json:"decoded,omitempty"`
}

// exchange checks that the program reads the CLI's records, and that the CLI reads the program's.
func (p serializerProgram) exchange(
	ctx context.Context, s *suite.Suite, i *registryInstance,
) error {
	prefix := s.TopicName()
	if err := os.CopyFS(filepath.Join(s.Dir, prefix), schemaFiles); err != nil {
		return err
	}
	dir := filepath.Join(s.Dir, prefix, "serializers")
	words, err := p.install(ctx, filepath.Join(dir, p.script))
	if err != nil {
		return fmt.Errorf("%w: %w", suite.ErrSkip, err)
	}
	var input bytes.Buffer
	for _, f := range schemaFormats {
		r, err := encodeWithCLI(ctx, s, i, dir, f)
		if err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
		if err := json.NewEncoder(&input).Encode(r); err != nil {
			return err
		}
	}
	words = append(words, i.url, prefix, orderJSON)
	output, err := tools.Output(ctx, input.Bytes(), words[0], words[1:]...)
	if err != nil {
		return err
	}
	lines := slices.Collect(bytes.Lines(output))
	if len(lines) != len(schemaFormats)+p.writes {
		return fmt.Errorf("%d records, want %d", len(lines), len(schemaFormats)+p.writes)
	}
	for _, line := range lines {
		var r encodedRecord
		if err := json.Unmarshal(line, &r); err != nil {
			return err
		}
		if !isOrder(r.Decoded) {
			return fmt.Errorf("the client decoded another value: %s", line)
		}
		if err := decodeWithCLI(ctx, s, i, r); err != nil {
			return fmt.Errorf("%s: %w", bytes.TrimSpace(line), err)
		}
	}
	return nil
}

// encodeWithCLI registers a format's files, and returns the record that `produce` writes.
func encodeWithCLI(
	ctx context.Context, s *suite.Suite, i *registryInstance, dir string, f schemaFormat,
) (encodedRecord, error) {
	topic, err := s.CreateTopic(ctx, 1)
	if err != nil {
		return encodedRecord{}, err
	}
	customer := "customers" + f.extension
	for _, arguments := range [][]string{
		{customer, filepath.Join(dir, "customer"+f.extension)},
		{topic + "-value", filepath.Join(dir, "order"+f.extension),
			"--reference", f.reference + "=" + customer + "@1"},
	} {
		_, err := tools.Output(ctx, nil, s.Binary,
			append([]string{"schemas", "register", "--registry-url", i.url}, arguments...)...)
		if err != nil {
			return encodedRecord{}, err
		}
	}
	_, err = s.Odradek(ctx, []byte(orderJSON), "produce", topic, "--value-schema", "latest",
		"--registry-url", i.url)
	if err != nil {
		return encodedRecord{}, err
	}
	client, err := s.Franz().Open(kgo.ConsumeTopics(topic))
	if err != nil {
		return encodedRecord{}, err
	}
	defer client.Close()
	fetches := client.PollRecords(ctx, 1)
	if err := fetches.Err(); err != nil {
		return encodedRecord{}, err
	}
	return encodedRecord{Format: f.name, Topic: topic, Message: "shop.Order",
		Value: hex.EncodeToString(fetches.Records()[0].Value)}, nil
}

// decodeWithCLI writes a record to a new topic, and checks the output of `consume --decode`.
func decodeWithCLI(
	ctx context.Context, s *suite.Suite, i *registryInstance, r encodedRecord,
) error {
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
	return json.Unmarshal(document, &got) == nil && json.Unmarshal([]byte(orderJSON), &want) == nil &&
		reflect.DeepEqual(got, want)
}
