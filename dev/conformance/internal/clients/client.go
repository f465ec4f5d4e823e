package clients

import (
	"context"
	"fmt"
	"io"
)

// AllCodecs lists the compression codecs of the Kafka protocol.
var AllCodecs = []string{"none", "gzip", "snappy", "lz4", "zstd"}

// Client writes the lines of a file to partition 0 of a topic, and reads that partition to its end.
// Consume writes a newline after each value.
type Client interface {
	Name() string
	// Codecs returns the compression codecs that the client supports.
	Codecs() []string
	Produce(ctx context.Context, topic, codec, file string) error
	Consume(ctx context.Context, topic string, to io.Writer) error
}

// RecordClient is a Client that also supports keys, nulls and headers.
type RecordClient interface {
	Client
	ProduceRecords(ctx context.Context, topic string, records []Record) error
	ConsumeRecords(ctx context.Context, topic string) ([]Record, error)
}

// Record is a record as every RecordClient can write and read it. A nil key or value is null.
type Record struct {
	Key     *string
	Value   *string
	Headers [][2]string
}

// String formats a record, distinguishing null from empty.
func (r Record) String() string {
	show := func(t *string) string {
		if t == nil {
			return "null"
		}
		return fmt.Sprintf("%q", *t)
	}
	return fmt.Sprintf("%s: %s %q", show(r.Key), show(r.Value), r.Headers)
}
