package s3

import (
	"fmt"
	"io/fs"
	"net/url"
	"strings"
	"time"
	"unicode"

	"odradek/connect"
	"odradek/connect/internal/datepattern"
)

// These limits keep an object key within S3's 1,024 bytes, even with the longest file name.
const (
	maxPathBytes  = 200 // applies to topics.dir and to the formatted path.format
	maxTopicBytes = 255
)

var namingSettings = []connect.Setting{
	{Name: "topics.dir", Default: "topics", Doc: "The prefix of all keys."},
	{Name: "file.delim", Default: "+", Values: []string{"+", "-", "_"},
		Doc: "Separates the topic, the partition and the offset in a name."},
	{Name: "partitioner.class", Type: connect.Class, Default: "DefaultPartitioner",
		Doc: "Chooses the directory below the topic: by partition or by time.",
		Values: classNames("io.confluent.connect.storage.partitioner.",
			"DefaultPartitioner", "TimeBasedPartitioner", "DailyPartitioner", "HourlyPartitioner")},
	{Name: "path.format", Doc: "The date pattern of TimeBasedPartitioner's directories."},
	{Name: "partition.duration.ms", Type: connect.Long, Default: "-1",
		Doc: "The period of TimeBasedPartitioner's directories."},
	{Name: "timestamp.extractor", Default: "Wallclock", Values: []string{"Wallclock", "Record"},
		Doc: "The time of a record, for directories and rotate.interval.ms."},
	{Name: "timezone", Default: "UTC", Doc: "The time zone of directories and scheduled uploads."},
	{Name: "locale", Default: "en", Values: []string{"en", "en-US", "en_US", "en-GB", "en_GB", "US"},
		Doc: "The language of month and day names."},
}

// naming chooses the keys of objects.
type naming struct {
	prefix, delimiter string
	zone              *time.Location
	period            time.Duration // 0 for directories by partition
	path              datepattern.Pattern
}

// directory identifies the directory of a record within its partition.
type directory struct {
	topic  string // after transforms
	period int64  // the start of the time period, in local milliseconds
}

func newNaming(c connect.Config) (n naming, err error) {
	const daily = "'year'=YYYY/'month'=MM/'day'=dd"
	n.delimiter = c.String("file.delim")
	if n.zone, err = time.LoadLocation(c.String("timezone")); err != nil {
		return n, invalid("timezone", "is not in the worker's time zone database; try UTC")
	}
	if dir := strings.Trim(c.String("topics.dir"), "/ "); dir != "" {
		if err := checkPath("topics.dir", dir); err != nil {
			return n, err
		}
		n.prefix = dir + "/"
	}
	format, class := c.String("path.format"), simpleName(c.String("partitioner.class"))
	if (format != "") != (class == "TimeBasedPartitioner") {
		return n, invalid("path.format", "must be set with TimeBasedPartitioner, and only with it")
	}
	switch class {
	case "DefaultPartitioner":
		return n, nil
	case "DailyPartitioner":
		format, n.period = daily, 24*time.Hour
	case "HourlyPartitioner":
		format, n.period = daily+"/'hour'=HH", time.Hour
	default:
		if n.period = c.Duration("partition.duration.ms"); n.period <= 0 {
			return n, invalid("partition.duration.ms", "must be positive for TimeBasedPartitioner")
		}
	}
	if n.path, err = datepattern.Compile(strings.Trim(format, "/")); err != nil {
		return n, invalid("path.format", err.Error())
	}
	longest := time.Date(2020, time.September, 30, 23, 59, 59, 999e6, time.UTC)
	return n, checkPath("path.format", n.path.Format(longest))
}

func checkPath(setting, path string) error {
	if !fs.ValidPath(path) || path == "." || len(path) > maxPathBytes ||
		strings.ContainsFunc(path, unicode.IsControl) {
		return invalid(setting, fmt.Sprintf(
			`must be a path of at most %d bytes, without empty, "." or ".." parts`, maxPathBytes))
	}
	return nil
}

// periodStart rounds the local time down to a multiple of period. Without a period it returns 0.
func (n naming) periodStart(t time.Time, period time.Duration) int64 {
	if period <= 0 {
		return 0
	}
	_, offset := t.In(n.zone).Zone()
	local, length := t.UnixMilli()+1000*int64(offset), period.Milliseconds()
	return local - (local%length+length)%length
}

// stem returns the key, without its extension, of the object that starts with a record. The file
// name has the original topic, so it stays unique if a transform merges topics.
func (n naming) stem(d directory, at time.Time, first connect.Origin) (string, error) {
	topic := url.QueryEscape(d.topic)
	if topic == "." || topic == ".." {
		topic = strings.ReplaceAll(topic, ".", "%2E")
	}
	if topic == "" || len(topic) > maxTopicBytes {
		return "", fmt.Errorf("the transformed topic name must have 1 to %d bytes", maxTopicBytes)
	}
	path := fmt.Sprintf("partition=%d", first.Partition)
	if n.period > 0 {
		name, offset := at.In(n.zone).Zone()
		start := time.UnixMilli(d.period - 1000*int64(offset))
		path = n.path.Format(start.In(time.FixedZone(name, offset)))
	}
	return fmt.Sprintf("%s%s/%s/%s%s%d%s%010d", n.prefix, topic, path,
		url.QueryEscape(first.Topic), n.delimiter, first.Partition, n.delimiter, first.Offset), nil
}
