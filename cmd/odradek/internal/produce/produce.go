package produce

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/metadata/config"
)

const (
	// producerBufferedBytesMax limits the unacknowledged bytes.
	producerBufferedBytesMax = 64 << 20
	// producerBufferedRecordsMax limits the unacknowledged records. kgo's default of 10,000 would
	// result in small batches for short lines.
	producerBufferedRecordsMax = 1 << 19
	// producerLinger allows batching without noticeable latency.
	producerLinger = 5 * time.Millisecond
	// interruptFlushTimeout is how long to wait for in-flight records after an interrupt.
	interruptFlushTimeout = 5 * time.Second
)

type produce struct {
	*connection.Connector
	topic           string
	file            string
	separator       string
	delimiter       string
	null            string
	headers         []string
	codec           string
	acks            string
	partition       int32
	batchBytes      int32
	deliveryTimeout time.Duration
	quiet           bool

	transaction transactionFlags
}

// Command returns `odradek produce`.
func Command(c *console.Console) *cobra.Command {
	o := &produce{}
	command := &cobra.Command{
		Use:   "produce TOPIC [flags]",
		Short: "Write lines to a topic",
		Long: `Write each line of stdin or a file to a topic as one record.

A record contains the unmodified bytes of the line, without the newline. Empty lines become empty
records, and an unterminated last line is also sent. Input order is preserved within a partition.
With --acks all, the producer is idempotent: retries neither lose nor duplicate records.

With --transactional, all records are written in one transaction, which is committed at the end of
the input and aborted on any error or Ctrl-C. "odradek consume --committed" sees all of the records
or none. The broker aborts a transaction after --transaction-timeout; for slow input, raise it up to
the broker's transaction.max.timeout.ms (15m by default). read_committed consumers cannot advance
past an open transaction.`,
		Example: cmdline.Examples(
			"odradek produce orders --file orders.log --codec zstd",
			"tail -F app.log | odradek produce logs",
			"echo 'k1:hello' | odradek produce orders -k : -H source=shell",
			"odradek produce orders     # type lines, then press Ctrl-D",
			"odradek produce orders --file orders.log --transactional nightly    # all or nothing",
		),
		Args: cmdline.Args(1, 1, "the topic to write to"),
		RunE: func(command *cobra.Command, args []string) error {
			o.topic = args[0]
			return o.run(command)
		},
	}
	flags := command.Flags()
	flags.StringVarP(&o.file, "file", "f", "", "read this `FILE` instead of standard input")
	flags.StringVarP(&o.separator, "key-separator", "k", "",
		"`TEXT` between key and value, such as : or \\t;\nby default, records have no key")
	flags.StringVarP(&o.delimiter, "delimiter", "D", "\\n", "`TEXT` that terminates a record, such "+
		"as \\0")
	flags.Lookup("delimiter").DefValue = "\n" // the help text prints this newline as \n
	flags.StringVar(&o.null, "null", "", "send a key or value equal to this `TEXT` as null")
	flags.StringArrayVarP(&o.headers, "header", "H", nil,
		"add a header (`NAME=VALUE`) to each record; may be repeated")
	flags.StringVarP(&o.codec, "codec", "z", "none",
		"compress with this `CODEC`: none, gzip, snappy, lz4, zstd")
	flags.StringVar(&o.acks, "acks", "all",
		"required `ACKS`: all (in-sync replicas), 1 (leader), 0 (none)")
	flags.Int32VarP(&o.partition, "partition", "p", -1,
		"write to partition `N`; -1 partitions by key, or spreads keyless batches")
	flags.Int32Var(&o.batchBytes, "batch-bytes", 1_000_000,
		"limit batches and records to this `SIZE`")
	flags.DurationVar(&o.deliveryTimeout, "delivery-timeout", 2*time.Minute,
		"fail if a record is not acknowledged within this `TIME`")
	flags.BoolVarP(&o.quiet, "quiet", "q", false, "suppress progress and summary output")
	o.transaction.register(command)
	o.Connector = connection.Register(c, command)
	return command
}

func (o *produce) run(command *cobra.Command) error {
	parser, err := o.newParser()
	if err != nil {
		return err
	}
	options, err := o.options()
	if err != nil {
		return err
	}
	transactional, err := o.transaction.options(command, o.acks)
	if err != nil {
		return err
	}
	options = append(options, transactional...)
	in, size, err := o.open()
	if err != nil {
		return err
	}
	defer in.Close()
	ctx, monitor := connection.NewMonitor(command.Context())
	defer monitor.Stop()
	client, err := o.NewClient(ctx, append(options, kgo.WithHooks(monitor))...)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := o.checkPartition(ctx, client); err != nil {
		return err
	}
	t, err := o.begin(ctx, client)
	if err != nil {
		return err
	}
	if o.file == "" && o.Console.InTerminal && !o.quiet {
		fmt.Fprintln(o.Console.Err, "each line becomes a record; press Ctrl-D to finish")
	}
	w := &writer{client: client, parser: parser, partition: o.partition,
		progress: console.NewProgress(o.Console), console: o.Console, outage: monitor,
		started: o.Console.Now(), now: o.Console.Now, size: size, topic: o.topic,
		transaction: t}
	if o.quiet || o.Console.InTerminal && o.file == "" {
		w.progress.Disable()
	}
	err = monitor.AuthErrorOr(w.run(ctx, newLineReader(in, parser.delimiter)))
	if t != nil {
		err = t.end(o.Console, err)
	}
	if !o.quiet {
		fmt.Fprintln(o.Console.Err, w.summary(err))
	}
	return err
}

// open returns the input and its size, or 0 if the size is unknown.
func (o *produce) open() (io.ReadCloser, int64, error) {
	if o.file == "" || o.file == "-" {
		return io.NopCloser(o.Console.In), 0, nil
	}
	in, err := os.Open(o.file)
	if err != nil {
		return nil, 0, clierr.File(err)
	}
	info, err := in.Stat()
	if err != nil {
		in.Close()
		return nil, 0, clierr.File(err)
	}
	if info.IsDir() {
		in.Close()
		return nil, 0, &clierr.Error{Message: o.file + " is a directory, not a file"}
	}
	if !info.Mode().IsRegular() {
		return in, 0, nil
	}
	var start [3]byte
	n, _ := in.ReadAt(start[:], 0) // an error will recur when the lines are read
	if note := bomWarning(start[:n]); note != "" && !o.quiet {
		fmt.Fprintf(o.Console.Err, "odradek: note: %s %s\n", o.file, note)
	}
	return in, info.Size(), nil
}

// bomWarning returns a warning if the input starts with a byte-order mark. The input is sent
// without decoding, so the mark becomes part of the first record.
func bomWarning(start []byte) string {
	switch {
	case bytes.HasPrefix(start, []byte(config.MarkUTF8)):
		return "begins with a byte-order mark, which is now part of the first record"
	case bytes.HasPrefix(start, []byte(config.MarkLittleEndian)),
		bytes.HasPrefix(start, []byte(config.MarkBigEndian)):
		return "appears to be UTF-16 and is sent without conversion; save it as UTF-8"
	}
	return ""
}

func (o *produce) options() ([]kgo.Opt, error) {
	if o.batchBytes < 1024 || o.batchBytes > lineBytesMax {
		return nil, clierr.Usagef("--batch-bytes must be between 1024 and %d", lineBytesMax)
	}
	options := []kgo.Opt{
		kgo.ProducerLinger(producerLinger),
		kgo.MaxBufferedBytes(producerBufferedBytesMax),
		kgo.MaxBufferedRecords(producerBufferedRecordsMax),
		kgo.ProducerBatchMaxBytes(o.batchBytes),
		kgo.RecordPartitioner(kgo.StickyKeyPartitioner(nil)),
		kgo.AllowAutoTopicCreation(),
		kgo.RecordDeliveryTimeout(o.deliveryTimeout),
		kgo.DefaultProduceTopic(o.topic),
	}
	if o.partition >= 0 {
		options = append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	}
	codec, err := codecNamed(o.codec)
	if err != nil {
		return nil, err
	}
	options = append(options, kgo.ProducerBatchCompression(codec))
	switch o.acks {
	case "all", "-1":
		return options, nil
	case "1", "leader":
		options = append(options, kgo.RequiredAcks(kgo.LeaderAck()))
	case "0", "none":
		options = append(options, kgo.RequiredAcks(kgo.NoAck()))
	default:
		return nil, clierr.Usagef("--acks must be all, 1 or 0, not %q", o.acks)
	}
	// Without idempotence, ordering requires a single in-flight request.
	return append(options, kgo.DisableIdempotentWrite(),
		kgo.MaxProduceRequestsInflightPerBroker(1)), nil
}

func codecNamed(name string) (kgo.CompressionCodec, error) {
	switch name {
	case "none":
		return kgo.NoCompression(), nil
	case "gzip":
		return kgo.GzipCompression(), nil
	case "snappy":
		return kgo.SnappyCompression(), nil
	case "lz4":
		return kgo.Lz4Compression(), nil
	case "zstd":
		return kgo.ZstdCompression(), nil
	}
	return kgo.CompressionCodec{}, clierr.Usagef("--codec must be none, gzip, snappy, lz4 or zstd, "+
		"not %q", name)
}

// checkPartition rejects a nonexistent --partition, which kgo would otherwise wait for.
func (o *produce) checkPartition(ctx context.Context, client *kgo.Client) error {
	if o.partition < 0 {
		return nil
	}
	_, details, err := selection.Topics(ctx, kadm.NewClient(client), o.topic)
	if errors.Is(err, selection.ErrUnknownTopic) {
		return nil // the first record may auto-create the topic
	}
	if err != nil {
		return err
	}
	_, err = selection.Partitions(details[0], []int32{o.partition})
	return err
}
