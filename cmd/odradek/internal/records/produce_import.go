package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/spf13/pflag"
	"github.com/tidwall/gjson"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/recordjson"
	"odradek/cmd/internal/cli"
)

// importer implements --json.
type importer struct {
	enabled        bool
	keepPartitions bool
	newTimestamps  bool

	// flag is the name of the flag that sets enabled.
	flag string
	// partitions is the topic's partition count. It is set only with keepPartitions.
	partitions int
	// byKey is set by --keep-partitions=false.
	byKey bool
	// partitionsSeen is the number of partitions that the files span, if every input is a file. It
	// stands in for the partition count that an export from release 0.6 lacks.
	partitionsSeen int32
	// checkAge, if set, rejects the timestamp of a record that would expire at once.
	checkAge func(time.Time) error
}

// sourcePartitions is the key under which a record's context has its original partition count.
type sourcePartitions struct{}

func (m *importer) register(flags *pflag.FlagSet) {
	m.flag = "--json"
	flags.BoolVar(&m.enabled, "json", false,
		"import records from consume --json or a console export")
	flags.BoolVar(&m.keepPartitions, "keep-partitions", false,
		"with --json, keep the partitions even if their number differs")
	flags.BoolVar(&m.newTimestamps, "new-timestamps", false,
		"with --json, give the records the current time")
}

// checkImport rejects flags that conflict with --json or require it.
func (o *produce) checkImport() error {
	switch m := &o.importer; {
	case !m.enabled && (m.keepPartitions || m.newTimestamps):
		return cli.Usagef("--keep-partitions and --new-timestamps require --json")
	case m.enabled && (o.separator != "" || o.key != nil || o.null != "" || o.tombstone || o.raw):
		return cli.Usagef("--json takes exact keys and values from the input; omit " +
			"--key-separator, --key, --null, --tombstone and --raw")
	case m.keepPartitions && o.partition >= 0:
		return cli.Usagef("--keep-partitions and --partition are mutually exclusive")
	}
	return nil
}

// parse fills in record from a line of JSON.
func (m *importer) parse(
	line []byte, record *kgo.Record, documents recordjson.Documents,
) (named recordjson.Origin, err error) {
	switch *record, named, err = recordjson.Parse(line, documents); {
	case err != nil:
		return named, &cli.Error{
			Message: fmt.Sprintf("%s is not a record: %v", excerpt(line), err),
			Hint: m.flag + " reads what `odradek consume --json` prints, one object per line, such as " +
				`{"key":"k","value":"text"}; to send each line as a value, omit ` + m.flag}
	case m.keepPartitions && record.Partition < 0:
		return named, &cli.Error{Message: `"partition" is missing`, Hint: "omit --keep-partitions"}
	case m.keepPartitions && int(record.Partition) >= m.partitions:
		return named, &cli.Error{
			Message: fmt.Sprintf("the topic has no partition %d", record.Partition),
			Hint:    "use a topic with as many partitions as the original, or omit --keep-partitions"}
	case m.newTimestamps:
		record.Timestamp = time.Time{}
	}
	if count := cmp.Or(named.PartitionCount, m.partitionsSeen); count > 0 && !m.byKey {
		record.Context = context.WithValue(context.Background(), sourcePartitions{}, int(count))
	}
	if m.checkAge != nil && record.Timestamp.UnixMilli() >= 0 {
		return named, m.checkAge(record.Timestamp)
	}
	return named, nil
}

// importPartitioner keeps the partitions if their number is the same, which is right whatever
// partitioner the topic's producers use. Otherwise it partitions by key as most clients do. Keyless
// records of one original partition stay together, and so in order.
func importPartitioner(n *notes) kgo.Partitioner {
	return kgo.BasicConsistentPartitioner(func(topic string) func(*kgo.Record, int) int {
		byKey := kgo.StickyKeyPartitioner(nil).ForTopic(topic)
		return func(r *kgo.Record, partitions int) int {
			original := int(r.Partition)
			chosen := original % partitions
			count, _ := r.Context.Value(sourcePartitions{}).(int)
			if original >= partitions || count > partitions {
				n.fewerPartitions.Store(true)
			}
			if original < 0 || (r.Key != nil && count != partitions) {
				chosen = byKey.Partition(r, partitions)
			}
			if original >= 0 && chosen != original {
				n.moved.Add(1)
			}
			return chosen
		}
	})
}

// prepareImport skims the inputs that are files, so that a record that would expire stops the
// import before it writes. It leaves other errors to the import itself.
func (o *produce) prepareImport(
	ctx context.Context, client *kgo.Client, parser *lineParser, inputs []input,
) error {
	m := &o.importer
	if !m.enabled {
		return nil
	}
	if !m.newTimestamps && !o.force {
		m.checkAge = o.ageCheck(ctx, client)
	}
	allFiles := !slices.ContainsFunc(inputs, func(in input) bool { return in.file == nil })
	mayCount := allFiles && !m.byKey && !m.keepPartitions && o.partition < 0
	silent := *parser
	silent.notes = new(notes)
	for _, in := range inputs {
		if in.file == nil {
			continue
		}
		if err := m.skim(ctx, &silent, in, mayCount); err != nil {
			return err
		}
	}
	return nil
}

// skim checks the timestamps of a file. If mayCount is set and its first record has no partition
// count, it also raises partitionsSeen. If neither is needed, it reads only that record.
func (m *importer) skim(ctx context.Context, parser *lineParser, in input, mayCount bool) error {
	start, err := in.file.Seek(0, io.SeekCurrent)
	if err != nil {
		return cli.FileError(err)
	}
	lines := parser.scan(io.NewSectionReader(in.file, start, math.MaxInt64-start))
	line, err := lines.next()
	counts := mayCount && !gjson.GetBytes(line, "partitionCount").Exists()
	for ; err == nil && (counts || m.checkAge != nil); line, err = lines.next() {
		if ctx.Err() != nil {
			return cli.ErrInterrupted
		}
		if counts {
			if partition := gjson.GetBytes(line, "partition"); partition.Type == gjson.Number {
				m.partitionsSeen = max(m.partitionsSeen, int32(partition.Int())+1)
			}
		}
		if !m.mayExpire(line) {
			continue
		}
		if _, err := m.parse(line, new(kgo.Record), parser.documents()); errors.Is(err, errExpires) {
			return in.locate(lines.lines, err)
		}
	}
	return nil
}

// mayExpire reports whether checkAge rejects a line's timestamp, without parsing the rest.
func (m *importer) mayExpire(line []byte) bool {
	if m.checkAge == nil {
		return false
	}
	at := gjson.GetBytes(line, "timestamp")
	return at.Exists() && m.checkAge(time.UnixMilli(at.Int())) != nil
}
