package records

import (
	"cmp"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/rawfetch"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
)

const (
	// consumerPartitionBytesMax limits the bytes per partition in a fetch response.
	consumerPartitionBytesMax = 4 << 20
	// consumerFetchBytesMax limits the total size of a fetch response.
	consumerFetchBytesMax = 32 << 20
)

const consumeHelp = "" +
	`Read records from a topic, by default from the earliest offset, and print one value
per line.

On a terminal, the command waits for new records until Ctrl-C. If stdout is a pipe or file, it exits
at the end offsets seen at startup. --follow and --until-end override this. Values are printed
unmodified. Records are ordered within a partition; partitions are interleaved.

Only committed records are printed, unless you pass --isolation-level read_uncommitted. A
transaction that is open at startup is omitted, unless the command follows. If it withholds other
records, the command waits up to --timeout for it, and then fails. With --group or --committed, it
ends before that transaction instead.

If a partition is unavailable, or its leader cannot confirm the end offset, the command warns and
prints what is readable. It then exits with status 1, unless it follows or has reached --max.

With --group, the command joins a consumer group and resumes from its committed offsets. It commits
every second, before a rebalance and at exit; after a kill, the last second of records is repeated.
--offset applies only to partitions without a committed offset. "odradek groups describe" shows the
consumer lag.

If stdout is a pipe on Linux, a record is committed only after the program has read all of it, and
the command waits for that before it exits. A pipe cannot tell whether the program has processed a
record: the one it is working on and those in its own buffer are lost if it stops early, as head
does. With a socket, or on another system, records are committed as soon as they are written. If
every record must be processed, use "odradek queues work", which waits for the program to succeed.
A parent process must read the output before it waits for the exit. In a longer pipeline, only the
first program's reads count.

--decode prints a key or value that has a schema ID, as a prefix or in a header, as JSON. Other data
is printed unmodified. The command stops before a record that it cannot decode. If the registry is
unavailable, it retries for --timeout, or without a limit while it follows. Binary data can begin
like a schema ID, as a 64-bit integer from 16,777,216 does; for such keys, pass --decode=value. For
schemas outside the default context, end --registry-url with /contexts/.NAME, because the same ID
can otherwise select an unrelated schema. With --json, a decoded key or value is a document instead
of a string, and keySchema or valueSchema names its schema. To copy the exact bytes, omit --decode.

--format supports these placeholders:
  %s or %v value   %k key   %o offset   %p partition   %t topic   %T timestamp in milliseconds
  %D timestamp as a date   %h headers   %S value length   %K key length (-1: null)   %% percent
and the escapes \n \t \r \0 \\ \xHH. --json prints one object per record; keys, values and headers
that are not valid UTF-8 appear as keyBase64 or valueBase64. "odradek produce --json" imports them.`

type consume struct {
	*connection.Connector
	topic      string
	offset     string
	partitions []int32
	follow     bool
	untilEnd   bool
	recordsMax int64
	format     string
	delimiter  string
	chomp      bool
	asJSON     *bool
	committed  bool
	group      string
	protocol   string
	decoding   *DecodeFlags
	decoder    *Decoder // nil without --decode
	inspected  int      // the records that hintAtDecoding has seen
	// awaitsCommits is set if the command waits for an open transaction that withholds other records.
	awaitsCommits bool
	// partitionCount is the topic's. In a group, the client's goroutine stores it.
	partitionCount atomic.Int32
	consumeSpellings
}

// ConsumeCommand returns `odradek consume`.
func ConsumeCommand(c *cli.Console) *cobra.Command {
	o := new(consume)
	command := &cobra.Command{
		Use:   "consume TOPIC [flags]",
		Short: "Read records from a topic",
		Long:  consumeHelp,
		Example: cli.Examples(
			"odradek consume orders                            # read all, then wait for more",
			"odradek consume orders > orders.log               # read all, then exit",
			"odradek consume orders --offset -10               # the last ten of each partition",
			"odradek consume orders --offset @-15m --follow    # start 15 minutes ago",
			"odradek consume orders --group stats --follow | ./count       # in a consumer group",
			"odradek consume orders --group nightly > new.log              # records since the last run",
			"odradek consume orders --decode                   # Avro or Protobuf as JSON",
			"odradek consume orders -p 0 --offset 4711 --max 1 --json",
			`odradek consume orders --format '%p/%o %k %s\n'`,
		),
		RunE: func(command *cobra.Command, _ []string) error { return o.run(command) },
	}
	flags := command.Flags()
	flags.StringVarP(&o.offset, "offset", "o", "earliest",
		"start `POSITION`: an offset, earliest, latest, -N (the last N\nper partition), @TIME "+
			"(@2026-01-31T18:00:00Z, @-2h, @milliseconds)")
	flags.Int32SliceVarP(&o.partitions, "partition", "p", nil,
		"select `partitions`, such as 0,3")
	flags.Lookup("partition").DefValue = "all"
	flags.BoolVarP(&o.follow, "follow", "f", false, "wait for more records at the end")
	flags.BoolVarP(&o.untilEnd, "until-end", "e", false, "exit at the end offsets seen at startup")
	flags.Int64VarP(&o.recordsMax, "max", "n", -1, "exit after `N` records; -1 means no limit")
	flags.StringVarP(&o.format, "format", "F", "",
		"output `FORMAT`, such as %s for the value, %k for the key and %o for the offset")
	flags.StringVarP(&o.delimiter, "delimiter", "D", "\\n",
		"`TEXT` to print after each value, such as \\0; may be empty")
	flags.Lookup("delimiter").DefValue = "\n" // the help text prints this newline as \n
	flags.BoolVar(&o.chomp, "chomp", false, "omit the delimiter after the last record")
	flags.BoolVar(&o.committed, "committed", false,
		"end at the first open transaction, instead of waiting for it")
	flags.StringVarP(&o.group, "group", "g", "", "read as a member of this consumer `GROUP`")
	flags.StringVar(&o.protocol, "protocol", protocolClassic,
		"group `PROTOCOL`: classic, or consumer (server-side assignment, KIP-848)")
	o.asJSON = cli.JSONFlag(command)
	o.decoding = AddDecodeFlags(command)
	o.registerSpellings(command)
	o.Connector = connection.Register(c, command)
	return command
}

func (o *consume) run(command *cobra.Command) error {
	if err := o.applyConsumerConfig(command); err != nil {
		return err
	}
	if err := o.applySpellings(command.Flags()); err != nil {
		return err
	}
	if o.follow && o.untilEnd {
		return cli.Usagef("--follow and --until-end are mutually exclusive")
	}
	from, err := selection.ParsePosition("--offset", o.offset, o.Console.Now())
	if err != nil {
		return err
	}
	sink, err := o.sink()
	if err != nil {
		return err
	}
	if o.decoder, err = o.decoding.Open(command.Context(), o.Connector, o.follows()); err != nil {
		return err
	} else if o.decoder != nil {
		o.decoder.BeforeWait = func() { _ = sink.out.Flush() } // the next Flush repeats an error
		defer o.decoder.Summarize()
	}
	if o.group != "" {
		return o.runInGroup(command, from, sink)
	}
	if command.Flags().Changed("protocol") || command.Flags().Changed("group") {
		return cli.Usagef("--protocol requires --group GROUP")
	}
	ctx, monitor := connection.NewMonitor(command.Context())
	defer monitor.Stop()
	client, err := o.NewClient(ctx, append(o.options(), kgo.WithHooks(monitor))...)
	if err != nil {
		return err
	}
	defer client.Close()
	ranges, err := o.ranges(ctx, client, from, o.partitions)
	if err != nil {
		if ctx.Err() != nil {
			return cli.ErrInterrupted
		}
		return err
	}
	r := &reader{consume: o, client: client, ranges: ranges, sink: sink, outage: monitor,
		follow: o.follows()}
	err = cmp.Or(monitor.AuthErrorOr(r.run(ctx)), r.incompleteError())
	interrupted := errors.Is(err, cli.ErrInterrupted)
	if o.showsSummary(interrupted) {
		fmt.Fprintln(o.Console.Err, r.summary(err))
	}
	if interrupted && r.follow {
		return nil // an interrupt is the normal way to stop following
	}
	return err
}

// follows reports whether to wait for more records at the end.
func (o *consume) follows() bool { return o.follow || o.Console.OutTerminal && !o.untilEnd }

// showsSummary reports whether to print the summary. In a pipeline, it could land in the middle of
// the next program's output.
func (o *consume) showsSummary(interrupted bool) bool {
	return interrupted || o.Console.ErrTerminal && !o.Console.InPipeline
}

// options returns the client options. Partitions are assigned later, once their offsets are known.
func (o *consume) options() []kgo.Opt {
	options := []kgo.Opt{
		// Fail instead of silently skipping records that were deleted during the read.
		kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchMaxPartitionBytes(consumerPartitionBytesMax),
		kgo.FetchMaxBytes(consumerFetchBytesMax),
		kgo.WithDecompressor(rawfetch.Decompressor()),
		kgo.KeepControlRecords(), // control records advance the position but are not printed
	}
	if !o.follows() {
		// The fetches of skipGaps queue behind the client's own, which would wait for 5 seconds.
		options = append(options, kgo.FetchMaxWait(idleWait))
	}
	if o.committed {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	return options
}
