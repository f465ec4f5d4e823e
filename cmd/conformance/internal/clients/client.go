package clients

import (
	"context"
	"fmt"
	"io"
)

// Client is a real client: it writes the lines of a file to a topic's partition
// 0, and reads a topic's partition 0 to its end, each value with a newline.
type Client interface {
	Name() string
	// Codecs are those it can write.
	Codecs() []string
	Produce(ctx context.Context, topic, codec, file string) error
	Consume(ctx context.Context, topic string, to io.Writer) error
}

// RecordClient is a client that can write and read more than lines.
type RecordClient interface {
	Client
	// ProduceRecords and consumeRecords do the same with keys, nulls, headers.
	ProduceRecords(ctx context.Context, topic string, records []Record) error
	ConsumeRecords(ctx context.Context, topic string) ([]Record, error)
}

// Record is what every client must be able to write and read. A nil key or value
// is null.
type Record struct {
	Key     *string
	Value   *string
	Headers [][2]string
}

// AllCodecs lists the compression codecs of the Kafka protocol.
var AllCodecs = []string{"none", "gzip", "snappy", "lz4", "zstd"}

// String shows a record, with null and empty apart.
func (r Record) String() string {
	show := func(t *string) string {
		if t == nil {
			return "null"
		}
		return fmt.Sprintf("%q", *t)
	}
	return fmt.Sprintf("%s: %s %q", show(r.Key), show(r.Value), r.Headers)
}
