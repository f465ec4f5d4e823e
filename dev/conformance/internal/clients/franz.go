package clients

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Franz is franz-go, running in this process.
type Franz struct{ Bootstrap string }

// Name implements Client.
func (c *Franz) Name() string { return "franz-go" }

// Codecs implements Client.
func (c *Franz) Codecs() []string { return AllCodecs }

// Open returns a new client of the broker, which the caller must close.
func (c *Franz) Open(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options, kgo.SeedBrokers(c.Bootstrap),
		kgo.DisableClientMetrics())...)
}

// franzBufferedRecords limits the unacknowledged records. The limit is high enough for many
// batches, but keeps memory use low.
const franzBufferedRecords = 200_000

// Produce streams the file, which may be larger than memory.
func (c *Franz) Produce(ctx context.Context, topic, codec, file string) error {
	in, err := os.Open(file)
	if err != nil {
		return err
	}
	defer in.Close()
	client, err := c.Open(kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MaxBufferedRecords(franzBufferedRecords), kgo.ProducerLinger(5*time.Millisecond),
		kgo.ProducerBatchCompression(map[string]kgo.CompressionCodec{
			"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(),
			"snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(),
			"zstd": kgo.ZstdCompression(),
		}[codec]))
	if err != nil {
		return err
	}
	defer client.Close()
	var failed FirstError
	reader := bufio.NewReaderSize(in, 1<<20)
	for ctx.Err() == nil && failed.Get() == nil {
		line, err := reader.ReadBytes('\n')
		if value, ok := bytes.CutSuffix(line, []byte("\n")); ok || len(line) > 0 {
			client.Produce(ctx, &kgo.Record{Topic: topic, Value: value},
				func(_ *kgo.Record, err error) { failed.Set(err) })
		}
		if err == io.EOF {
			break
		} else if err != nil {
			return err
		}
	}
	return errors.Join(client.Flush(ctx), failed.Get(), ctx.Err())
}

// Send produces records to the partitions that they name, and waits for the acknowledgements.
func (c *Franz) Send(ctx context.Context, records []*kgo.Record, options ...kgo.Opt) error {
	client, err := c.Open(append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	if err != nil {
		return err
	}
	defer client.Close()
	return client.ProduceSync(ctx, records...).FirstErr()
}

// ProduceRecords implements RecordClient.
func (c *Franz) ProduceRecords(ctx context.Context, topic string, records []Record) error {
	var all []*kgo.Record
	for _, r := range records {
		one := &kgo.Record{Topic: topic, Key: bytesOf(r.Key), Value: bytesOf(r.Value)}
		for _, h := range r.Headers {
			one.Headers = append(one.Headers, kgo.RecordHeader{Key: h[0], Value: []byte(h[1])})
		}
		all = append(all, one)
	}
	return c.Send(ctx, all)
}

// read calls use for each record of partition 0, up to the current end offset.
func (c *Franz) read(
	ctx context.Context, topic string, use func(*kgo.Record) error,
) error {
	client, err := c.Open(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{
		topic: {0: kgo.NewOffset().AtStart()}}))
	if err != nil {
		return err
	}
	defer client.Close()
	end, err := EndOffset(ctx, client, topic)
	if err != nil {
		return err
	}
	for next := int64(0); next < end; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		for _, r := range fetches.Records() {
			if next = r.Offset + 1; next > end {
				break
			}
			if err := use(r); err != nil {
				return err
			}
		}
	}
	return nil
}

// EndOffset returns the high watermark of a topic's partition 0.
func EndOffset(ctx context.Context, client *kgo.Client, topic string) (int64, error) {
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, topic)
	if err != nil {
		return 0, err
	}
	end, ok := ends.Lookup(topic, 0)
	if !ok {
		return 0, fmt.Errorf("no end offset of %s", topic)
	}
	return end.Offset, end.Err
}

// Consume implements Client.
func (c *Franz) Consume(ctx context.Context, topic string, to io.Writer) error {
	out := bufio.NewWriterSize(to, 1<<20)
	err := c.read(ctx, topic, func(r *kgo.Record) error {
		_, err := out.Write(r.Value)
		return errors.Join(err, out.WriteByte('\n'))
	})
	return errors.Join(err, out.Flush())
}

// ConsumeRecords implements RecordClient.
func (c *Franz) ConsumeRecords(ctx context.Context, topic string) ([]Record, error) {
	var records []Record
	err := c.read(ctx, topic, func(r *kgo.Record) error {
		one := Record{Key: textOf(r.Key), Value: textOf(r.Value)}
		for _, h := range r.Headers {
			one.Headers = append(one.Headers, [2]string{h.Key, string(h.Value)})
		}
		records = append(records, one)
		return nil
	})
	return records, err
}

func bytesOf(text *string) []byte {
	if text == nil {
		return nil
	}
	return []byte(*text)
}

func textOf(b []byte) *string {
	if b == nil {
		return nil
	}
	text := string(b)
	return &text
}
