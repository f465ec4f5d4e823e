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
	// producerBufferedBytesMax bounds what is read ahead of the broker.
	producerBufferedBytesMax = 64 << 20
	// producerBufferedRecordsMax does the same for short lines; kgo's own
	// default of 10,000 would make small batches of them.
	producerBufferedRecordsMax = 1 << 19
	// producerLinger gathers what arrives together without being felt.
	producerLinger = 5 * time.Millisecond
	// flushAtInterrupt is how long an interrupted command waits for what it
	// has sent already.
	flushAtInterrupt = 5 * time.Second
)

type produce struct {
	*connection.Connector
	topic      string
	file       string
	separator  string
	delimiter  string
	null       string
	headers    []string
	codec      string
	acks       string
	partition  int32
	batchBytes int32
	patience   time.Duration
	quiet      bool

	transaction transactionFlags
}

// Command returns `odradek produce`.
func Command(c *console.Console) *cobra.Command {
	o := &produce{}
	command := &cobra.Command{
		Use:   "produce TOPIC [flags]",
		Short: "Write lines to a topic",
		Long: `Write lines to a topic: each line of standard input or a file becomes a record.

Records hold the line's bytes without the newline, nothing else is changed: empty lines become
empty records, a last line without newline is a record too. A partition gets its records in the
order of the lines; with --acks all no retry loses one or writes it twice.

With --transactional all records are one transaction. It is committed at the end of the input, and
aborted when anything fails and at Ctrl-C: ` + "`odradek consume --committed`" + ` shows all of
them or none. The broker aborts a transaction that is open for longer than --transaction-timeout: an
input that takes longer needs a longer one, up to the broker's transaction.max.timeout.ms (15m by
default). Until the transaction ends, consumers that read committed records only wait in front of
it.`,
		Example: cmdline.Examples(
			"odradek produce orders --file orders.log --codec zstd",
			"tail -F app.log | odradek produce logs",
			"echo 'k1:hello' | odradek produce orders -k : -H source=shell",
			"odradek produce orders     # type lines, Ctrl-D ends",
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
		"`TEXT` between key and value, as : or \\t;\nwithout it lines are values")
	flags.StringVarP(&o.delimiter, "delimiter", "D", "\\n", "`TEXT` that ends a record, as \\0")
	flags.StringVar(&o.null, "null", "", "a key or value of exactly this `TEXT` is null, as NULL")
	flags.StringArrayVarP(&o.headers, "header", "H", nil,
		"a header for each record, `NAME=VALUE`; may be repeated")
	flags.StringVarP(&o.codec, "codec", "z", "none",
		"compress with this `CODEC`: none, gzip, snappy, lz4, zstd")
	flags.StringVar(&o.acks, "acks", "all",
		"a record is written when `WHO` has it: all (in-sync\nreplicas), 1 (the leader), 0 (the network)")
	flags.Int32VarP(&o.partition, "partition", "p", -1,
		"write to partition `N`; -1 goes by the key, or spreads batches")
	flags.Int32Var(&o.batchBytes, "batch-bytes", 1_000_000,
		"at most `N` bytes in a batch, and in a record")
	flags.DurationVar(&o.patience, "delivery-timeout", 2*time.Minute,
		"give up on a record the broker did not take in this `TIME`")
	flags.BoolVarP(&o.quiet, "quiet", "q", false, "no progress and no summary")
	o.transaction.register(command)
	o.Connector = connection.Register(c, command)
	return command
}

func (o *produce) run(command *cobra.Command) error {
	cutter, err := o.cutter()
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
	ctx, away := connection.NewMonitor(command.Context())
	defer away.Stop()
	client, err := o.NewClient(ctx, append(options, kgo.WithHooks(away))...)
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
		fmt.Fprintln(o.Console.Err, "each line becomes a record; Ctrl-D ends")
	}
	w := &writer{client: client, cutter: cutter, partition: o.partition,
		progress: console.NewProgress(o.Console), console: o.Console, outage: away,
		started: o.Console.Now(), now: o.Console.Now, size: size, topic: o.topic,
		transaction: t}
	if o.quiet || o.Console.InTerminal && o.file == "" {
		w.progress.Disable()
	}
	err = away.AuthErrorOr(w.run(ctx, newLineReader(in, cutter.delimiter)))
	if t != nil {
		err = t.end(o.Console, err)
	}
	if !o.quiet {
		fmt.Fprintln(o.Console.Err, w.summary(err))
	}
	return err
}

// open opens the input; the size is 0 when it is not known.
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
		return nil, 0, &clierr.Error{Message: o.file + " is a directory, not a file of lines"}
	}
	if !info.Mode().IsRegular() {
		return in, 0, nil
	}
	var start [3]byte
	n, _ := in.ReadAt(start[:], 0) // what fails here fails again when it is read
	if note := markNote(start[:n]); note != "" && !o.quiet {
		fmt.Fprintf(o.Console.Err, "odradek: note: %s %s\n", o.file, note)
	}
	return in, info.Size(), nil
}

// markNote says what a byte-order mark does to records, which are a file's bytes as they are.
func markNote(start []byte) string {
	switch {
	case bytes.HasPrefix(start, []byte(config.MarkUTF8)):
		return "begins with a byte-order mark, which is now part of the first record"
	case bytes.HasPrefix(start, []byte(config.MarkLittleEndian)),
		bytes.HasPrefix(start, []byte(config.MarkBigEndian)):
		return "seems to be text in UTF-16, and records are its bytes as they are: save it as UTF-8"
	}
	return ""
}

func (o *produce) options() ([]kgo.Opt, error) {
	if o.batchBytes < 1024 || o.batchBytes > lineBytesMax {
		return nil, clierr.Usagef("--batch-bytes is between 1024 and %d", lineBytesMax)
	}
	options := []kgo.Opt{
		kgo.ProducerLinger(producerLinger),
		kgo.MaxBufferedBytes(producerBufferedBytesMax),
		kgo.MaxBufferedRecords(producerBufferedRecordsMax),
		kgo.ProducerBatchMaxBytes(o.batchBytes),
		kgo.RecordPartitioner(kgo.StickyKeyPartitioner(nil)),
		kgo.AllowAutoTopicCreation(),
		kgo.RecordDeliveryTimeout(o.patience),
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
		return nil, clierr.Usagef("--acks is all, 1 or 0, not %q", o.acks)
	}
	// Without idempotence only one request in flight keeps the order.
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
	return kgo.CompressionCodec{}, clierr.Usagef("--codec is none, gzip, snappy, lz4 or zstd, not %q", name)
}

// checkPartition refuses a --partition that the topic does not have; kgo would
// wait for it to appear.
func (o *produce) checkPartition(ctx context.Context, client *kgo.Client) error {
	if o.partition < 0 {
		return nil
	}
	_, details, err := selection.Topics(ctx, kadm.NewClient(client), o.topic)
	if errors.Is(err, selection.ErrUnknownTopic) {
		return nil // it may be created by the first record
	}
	if err != nil {
		return err
	}
	_, err = selection.Partitions(details[0], []int32{o.partition})
	return err
}
