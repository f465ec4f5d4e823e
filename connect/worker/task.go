package worker

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway/franz"
	"odradek/connect/internal/task"
)

// The files task*.go run the deterministic loops of package task in production: against a real
// cluster, and with each source or sink on a goroutine of its own, so that one that panics or hangs
// fails only its task.

// runTask runs a task until it fails, or returns nil once ctx has ended or the task has been
// replaced.
func runTask(ctx context.Context, c task.Config) error {
	settings := c.Spec.Common
	limit := int32(settings.Int("producer.override.max.request.size"))
	options := append(slices.Clone(c.Task.ClientOptions), kgo.ProducerBatchMaxBytes(limit))
	if settings.String("producer.override.compression.type") == "none" {
		// Apply each topic's max.message.bytes only without compression. The broker checks the compressed
		// size of a batch, whereas kgo limits the uncompressed size.
		admin, err := franz.NewClient(append(slices.Clone(options), kgo.DisableClientMetrics())...)
		if err != nil {
			return err
		}
		defer admin.Close()
		limits := &batchLimits{admin: kadm.NewClient(admin), configured: limit}
		options = append(options, kgo.ProducerBatchMaxBytesFn(limits.forTopic))
	}
	codecs := map[string]kgo.CompressionCodec{"none": kgo.NoCompression(),
		"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
		"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression()}
	if name := "producer.override.compression.type"; settings.Has(name) {
		options = append(options, kgo.ProducerBatchCompression(codecs[settings.String(name)]))
	}
	g, err := franz.New(ctx, c.Task.Logger, options...)
	if err != nil {
		return err
	}
	defer g.Close()
	// kgo rewrites a list of codecs in place whenever it creates a client. An empty list lets the
	// connector create its own clients without the lock of franz.NewClient.
	c.Task.ClientOptions = slices.Clip(
		append(slices.Clip(c.Task.ClientOptions), kgo.ProducerBatchCompression()))
	// The connector's context is not cancelled with ctx, so that a sink can still flush while the task
	// stops.
	c.NewThread = func() task.Thread { return newThread(context.WithoutCancel(ctx)) }
	return task.Run(g, c)
}
