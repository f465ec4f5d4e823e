package records

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/internal/admin/recordjson"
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
	// oldest is the lowest positive timestamp imported, in milliseconds, or 0.
	oldest atomic.Int64
}

func (m *importer) register(flags *pflag.FlagSet) {
	m.flag = "--json"
	flags.BoolVar(&m.enabled, "json", false,
		"import records from consume --json or a console export")
	flags.BoolVar(&m.keepPartitions, "keep-partitions", false,
		"with --json, write each record to its original partition")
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
) (named recordjson.Schemas, err error) {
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
	if at, oldest := record.Timestamp.UnixMilli(), m.oldest.Load(); at > 0 {
		m.oldest.Store(min(at, cmp.Or(oldest, at)))
	}
	return named, nil
}

// importPartitioner partitions by key, so that records join later ones with the same key whatever
// the partition count. Keyless records of one original partition stay together, and so in order.
func importPartitioner(n *notes) kgo.Partitioner {
	return kgo.BasicConsistentPartitioner(func(topic string) func(*kgo.Record, int) int {
		byKey := kgo.StickyKeyPartitioner(nil).ForTopic(topic)
		return func(r *kgo.Record, partitions int) int {
			original := int(r.Partition)
			chosen := original % partitions
			if r.Key != nil || original < 0 {
				chosen = byKey.Partition(r, partitions)
			}
			if original >= 0 && chosen != original {
				n.moved.Add(1)
			}
			return chosen
		}
	})
}

// warnAboutTimestamps warns if the topic replaces the imported timestamps or expires records
// because of them. It is silent if the user may not read the topic's config.
func (o *produce) warnAboutTimestamps(ctx context.Context, client *kgo.Client) {
	oldest := o.importer.oldest.Load()
	if oldest == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	topics, err := kadm.NewClient(client).DescribeTopicConfigs(ctx, o.topic)
	if err != nil || len(topics) == 0 {
		return
	}
	configs := map[string]string{}
	for _, c := range topics[0].Configs {
		configs[c.Key] = c.MaybeValue()
	}
	retention, err := strconv.ParseInt(configs["retention.ms"], 10, 64)
	expires := err == nil && retention >= 0 && strings.Contains(configs["cleanup.policy"], "delete")
	switch {
	case configs["message.timestamp.type"] == "LogAppendTime":
		fmt.Fprintf(o.Console.Err, "warning: %s has message.timestamp.type=LogAppendTime, so the "+
			"broker replaced the timestamps\n", o.topic)
	case expires && o.Console.Now().UnixMilli()-oldest > retention:
		fmt.Fprintf(o.Console.Err, "warning: some records are older than the retention of %s and may "+
			"be deleted within minutes; keep them with `odradek topics alter %[1]s --config "+
			"retention.ms=-1`, or import with --new-timestamps\n", o.topic)
	}
}
