package records

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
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

const produceHelp = `Write each line of stdin or a file to a topic as one record.

Lines end with LF or CRLF. A byte-order mark is removed, and UTF-16 with such a mark is converted to
UTF-8. A blank line is a record too, except with --key-separator, --json, --value-schema or
--skip-blank. --raw keeps every byte but the delimiter; use it for binary data. Other input that has
a NUL near its start is left unchanged. Give files of different encodings a --file each.

--json imports the output of "odradek consume --json" or the console's JSON Lines export, with keys,
values, headers and timestamps. Records keep their partitions if both topics have the same number,
and are otherwise partitioned by key. The import stops at the first line that is not such a record.
To send JSON documents as values, omit --json. A line needs only "value" or "valueBase64"; its
topic, offset and leader epoch are ignored. Only "value":null without "valueBase64" is a tombstone.
A record that retention is about to delete stops the import, for a file before anything is written.

With --value-schema or --key-schema, each value or key is a JSON document, which is encoded with a
schema of the registry. A schema file is registered if necessary. The document null is sent as null.
The command stops at the first document that does not match the schema. A number selects a version,
so write ./3 for a file with that name. To import the output of "consume --decode --json", pass the
schema "same", which keeps each record's schema ID and needs the same registry, or "latest", which
converts the records and fails if one would lose a field.

Input order is preserved within a partition. With --acks all, the producer is idempotent: retries
neither lose nor duplicate records.

With --transactional, all records are written in one transaction, which is committed at the end of
the input and aborted on any error or Ctrl-C. "odradek consume" sees all of the records or none. The
broker aborts a transaction after --transaction-timeout; for slow input, raise it up to the
broker's transaction.max.timeout.ms (15m by default). read_committed consumers cannot advance
past an open transaction.`

type produce struct {
	*connection.Connector
	topic           string
	files           []string
	key             []byte
	tombstone       bool
	raw             bool
	skipBlank       bool
	force           bool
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
	importer    importer
	properties  toolProperties
	notes       notes

	keys, values encoder
	ignoreRules  bool
	oneofsLast   bool
	registry     *connection.RegistryFlags
}

// ProduceCommand returns `odradek produce`.
func ProduceCommand(c *cli.Console) *cobra.Command {
	o := &produce{}
	command := &cobra.Command{
		Use:   "produce TOPIC [flags]",
		Short: "Write lines to a topic",
		Long:  produceHelp,
		Example: cli.Examples(
			"odradek produce orders --file orders.log --codec zstd",
			"tail -F app.log | odradek produce logs",
			"echo 'k1:hello' | odradek produce orders -k : -H source=shell",
			"odradek consume orders --json | odradek produce orders-copy --json",
			`echo '{"id": 7}' | odradek produce orders --value-schema latest`,
			"odradek produce orders     # type lines, then press Ctrl-D",
			"odradek produce orders --file orders.log --transactional nightly    # all or nothing",
		),
		RunE: func(command *cobra.Command, _ []string) error { return o.run(command) },
	}
	flags := command.Flags()
	flags.StringArrayVarP(&o.files, "file", "f", nil,
		"read this `FILE` instead of standard input; may be repeated")
	o.registerLines(flags)
	flags.BoolVar(&o.force, "force", false,
		"write even to an internal topic, or import records that expire at once")
	flags.BoolVarP(&o.tombstone, "tombstone", "Z", false, "send an empty value as null")
	flags.Func("key", "give every record this `KEY`", func(key string) error {
		o.key = []byte(key)
		return nil
	})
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
	o.importer.register(flags)
	o.registerSchemas(command)
	o.registerSpellings(command)
	o.Connector = connection.Register(c, command)
	return command
}

// registerLines adds the flags that split the input into keys and values.
func (o *produce) registerLines(flags *pflag.FlagSet) {
	flags.BoolVar(&o.raw, "raw", false, "keep byte-order marks, carriage returns and UTF-16")
	flags.BoolVar(&o.skipBlank, "skip-blank", false, "omit lines that have only white space")
	flags.StringVarP(&o.separator, "key-separator", "k", "",
		"`TEXT` between key and value, such as : or \\t;\nby default, records have no key")
	flags.StringVarP(&o.delimiter, "delimiter", "D", "\\n", "`TEXT` that terminates a record, such "+
		"as \\0")
	flags.Lookup("delimiter").DefValue = "\n" // the help text prints this newline as \n
}

func (o *produce) run(command *cobra.Command) error {
	o.importer.byKey = command.Flags().Changed("keep-partitions") && !o.importer.keepPartitions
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
	if err := o.checkSchemas(command); err != nil {
		return err
	}
	var in inputs
	defer in.close()
	if err := in.open(o.files, standardInput(o.Console)); err != nil {
		return err
	}
	ctx, monitor := connection.NewMonitor(command.Context())
	defer monitor.Stop()
	client, err := o.NewClient(ctx, append(options, kgo.WithHooks(monitor))...)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := o.checkInternal(ctx, client); err != nil {
		return err
	}
	if err := o.checkPartition(ctx, client); err != nil {
		return err
	}
	if err := o.prepareImport(ctx, client, parser, in.list); err != nil {
		return err
	}
	creation := o.creationNote(ctx, client)
	if err := o.resolveSchemas(ctx); err != nil {
		return err
	}
	o.orderKeys(ctx, command, client)
	t, err := o.begin(ctx, client)
	if err != nil {
		return err
	}
	typed := in.stdin && o.Console.InTerminal
	if typed && !o.quiet {
		fmt.Fprintln(o.Console.Err, "each line becomes a record; press Ctrl-D to finish")
	}
	w := &writer{client: client, parser: parser, partition: o.partition,
		progress: cli.NewProgress(o.Console), console: o.Console, outage: monitor,
		started: o.Console.Now(), now: o.Console.Now, size: in.size, topic: o.topic,
		transaction: t, creation: creation}
	if o.quiet || typed || in.stream { // the program behind a stream may share the terminal
		w.progress.Disable()
	}
	err = monitor.AuthErrorOr(w.run(ctx, in.list))
	if t != nil {
		err = t.end(o.Console, err)
	}
	w.announceCreation()
	o.notes.print(o.Console.Err, o.quiet)
	if !o.quiet {
		fmt.Fprintln(o.Console.Err, w.summary(err))
	}
	return err
}

// checkInternal requires --force for an internal topic. It does not suggest the flag for the
// brokers' own topics, most of which reject records from clients.
func (o *produce) checkInternal(ctx context.Context, client *kgo.Client) error {
	if o.force {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, o.Timeout/3)
	defer cancel()
	objection := admin.InternalTopics(ctx, client, o.topic)[o.topic]
	if objection == "" {
		return nil
	}
	objection += "; nothing was written"
	if admin.IsBrokerTopic(o.topic) {
		return &cli.Error{Message: objection, Hint: "only brokers write to it; choose another topic"}
	}
	return &cli.Error{Message: objection, Hint: "if this is intended, pass --force"}
}

// creationNote returns the note to print if a record creates the topic, or "" if the topic exists.
// With --quiet, there is a note only if the name seems to be mistyped.
func (o *produce) creationNote(ctx context.Context, client *kgo.Client) string {
	ctx, cancel := context.WithTimeout(ctx, o.Timeout/3)
	defer cancel()
	m, err := admin.ReadMetadata(ctx, client, o.topic)
	if err != nil || !errors.Is(m.Topics[o.topic].Err, kerr.UnknownTopicOrPartition) {
		return ""
	}
	note := "created topic " + o.topic + ", which did not exist"
	if similar := selection.SimilarTopic(ctx, kadm.NewClient(client), o.topic); similar != "" {
		return note + "; did you mean " + similar + "?"
	} else if o.quiet {
		return ""
	}
	return note
}

func (o *produce) options() ([]kgo.Opt, error) {
	if o.batchBytes < 1024 || o.batchBytes > lineBytesMax {
		return nil, cli.Usagef("--batch-bytes must be between 1024 and %d", lineBytesMax)
	}
	options := []kgo.Opt{
		kgo.ProducerLinger(producerLinger),
		kgo.MaxBufferedBytes(max(producerBufferedBytesMax, int(o.batchBytes))),
		kgo.MaxBufferedRecords(producerBufferedRecordsMax),
		kgo.ProducerBatchMaxBytes(o.batchBytes),
		kgo.RecordPartitioner(kgo.StickyKeyPartitioner(nil)),
		kgo.AllowAutoTopicCreation(),
		kgo.RecordDeliveryTimeout(o.deliveryTimeout),
		kgo.DefaultProduceTopic(o.topic),
	}
	if o.partition >= 0 || o.importer.keepPartitions {
		options = append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	} else if o.importer.enabled {
		options = append(options, kgo.RecordPartitioner(importPartitioner(&o.notes)))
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
		return nil, cli.Usagef("--acks must be all, 1 or 0, not %q", o.acks)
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
	return kgo.CompressionCodec{}, cli.Usagef("--codec must be none, gzip, snappy, lz4 or zstd, "+
		"not %q", name)
}

// checkPartition rejects a nonexistent --partition, which kgo would otherwise wait for. For
// --keep-partitions, it looks up the partition count.
func (o *produce) checkPartition(ctx context.Context, client *kgo.Client) error {
	keep := o.importer.keepPartitions
	if o.partition < 0 && !keep {
		return nil
	}
	_, details, err := selection.Topics(ctx, kadm.NewClient(client), o.topic)
	if errors.Is(err, selection.ErrUnknownTopic) && !keep {
		return nil // the first record may auto-create the topic
	}
	if err != nil {
		return err
	}
	if keep {
		o.importer.partitions = len(details[0].Partitions)
		return nil
	}
	_, err = selection.Partitions(details[0], []int32{o.partition})
	return err
}
