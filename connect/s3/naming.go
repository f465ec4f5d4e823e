package s3

import (
	"fmt"
	"io/fs"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // for hosts without time zone files
	"unicode"
	"unique"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/temporal"
	"odradek/connect/internal/transform"
)

// These limits keep an object key within S3's 1,024 bytes, even with the longest file name.
const (
	maxPathBytes  = 200 // applies to topics.dir and to the formatted path.format
	maxTopicBytes = 255
	maxStemBytes  = 950 // leaves space for a topic ID and the extension
)

// defaultDirectories bounds the directories of a batch, if it may have several.
const defaultDirectories = 1000

var (
	namePart   = regexp.MustCompile(`^[ -.0-\[\]-~]{0,20}$`) // printable, without slashes
	quotedText = regexp.MustCompile(`'[^']*'`)
	textField  = regexp.MustCompile(`MMM|E|a`)
	english    = regexp.MustCompile(`(?i)^\s*(en([-_].*)?|english|us|root|)\s*$`)
)

var namingSettings = []connect.Setting{
	{Name: "topics.dir", Default: "topics",
		Doc: "The prefix of all keys. Give each connector its own. Batches of many objects have a " +
			"temporary manifest in _uploads/ below it."},
	{Name: "file.delim", Default: "+",
		Doc: "Separates the topic, the partition and the offset in a name."},
	{Name: "filename.offset.zero.pad.width", Type: connect.Int, Default: "10",
		Doc: "The minimum number of digits of the offset in a name."},
	{Name: "tombstone.encoded.partition", Default: "tombstone",
		Doc: "The directory of the keys of tombstones."},
	{Name: "partitioner.class", Type: connect.Class, Default: "DefaultPartitioner",
		Doc: "Chooses the directory below the topic: by partition, time or fields. A transform " +
			"that renames the topic changes only the directory, not the object's name.",
		Values: classNames("io.confluent.connect.storage.partitioner.",
			"DefaultPartitioner", "TimeBasedPartitioner", "DailyPartitioner", "HourlyPartitioner",
			"FieldPartitioner")},
	{Name: "partition.field.name", Type: connect.List,
		Doc: "The fields of FieldPartitioner, which give directories such as country=cz. Slashes " +
			"and % in a value are percent-encoded."},
	{Name: "partitioner.max.open.files", Type: connect.Int, Default: "-1",
		Doc: "The maximum number of directories that a partition buffers and uploads together, up " +
			"to 10,000. -1 means 1,000."},
	{Name: "rotate.file.on.partition.change", Type: connect.Boolean, Default: "true",
		Doc: "Upload when the directory changes, unless fields or tombstones choose it."},
	{Name: "path.format", Doc: "The date pattern of TimeBasedPartitioner's directories."},
	{Name: "partition.duration.ms", Type: connect.Long, Default: "-1",
		Doc: "The period of TimeBasedPartitioner's directories."},
	{Name: "timestamp.extractor", Default: "Wallclock",
		Values: []string{"Wallclock", "Record", "RecordField"},
		Doc:    "The time of a record, for directories and rotate.interval.ms."},
	{Name: "timestamp.field", Default: "timestamp",
		Doc: "The field of RecordField. It holds milliseconds, a date or timestamp type, or ISO " +
			"8601 text. Text without an offset is UTC."},
	{Name: "timezone", Default: "UTC",
		Doc: "The time zone of directories and scheduled uploads, such as Europe/Berlin or +05:30."},
	{Name: "locale", Default: "en", Doc: "Must be English if path.format has month or day names."},
}

// naming chooses the keys of objects.
type naming struct {
	prefix, delimiter           string
	zone                        *time.Location
	period                      time.Duration // 0 for directories that are not by time
	path                        temporal.Pattern
	fields                      []string
	tombstones                  string
	extractor, timeField        string
	offsetWidth, maxDirectories int
}

// directory identifies the directory of a record within its partition.
type directory struct {
	topic      string // after transforms
	period     int64  // the start of the time period, in local milliseconds
	path       string // if fields or a tombstone choose it
	tombstones bool
}

func newNaming(c connect.Config) (n naming, err error) {
	n = naming{delimiter: strings.TrimSpace(c.String("file.delim")), maxDirectories: 1,
		offsetWidth: c.Int("filename.offset.zero.pad.width"),
		tombstones:  c.String("tombstone.encoded.partition"),
		extractor:   c.String("timestamp.extractor"),
		timeField:   strings.TrimSpace(c.String("timestamp.field"))}
	if !namePart.MatchString(n.delimiter) || strings.Trim(n.delimiter, "0123456789") == "" {
		return n, invalid("file.delim", "must be a short separator without slashes, such as +")
	}
	if n.zone, err = loadZone(strings.TrimSpace(c.String("timezone"))); err != nil {
		return n, invalid("timezone", "must be a zone such as Europe/Berlin, or an offset such as +05:30")
	}
	if dir := strings.Trim(c.String("topics.dir"), "/ "); dir != "" {
		if err := checkPath("topics.dir", dir); err != nil {
			return n, err
		}
		n.prefix = dir + "/"
	}
	if err := n.setPartitioner(c); err != nil {
		return n, err
	}
	if n.period == 0 && c.Duration("rotate.interval.ms") <= 0 {
		n.extractor = "Wallclock" // the time is unused, so records need not have timestamp.field
	}
	if n.fields != nil || n.extractor == "RecordField" ||
		c.String("behavior.on.null.values") == "write" || !c.Bool("rotate.file.on.partition.change") {
		if n.maxDirectories = c.Int("partitioner.max.open.files"); n.maxDirectories <= 0 {
			n.maxDirectories = defaultDirectories
		}
	}
	return n, checkPath("tombstone.encoded.partition", n.tombstones)
}

// loadZone accepts the IDs of Joda-Time: names in the time zone database, and fixed offsets.
func loadZone(id string) (*time.Location, error) {
	for _, layout := range []string{"-07", "-0700", "-07:00", "-070000", "-07:00:00"} {
		if t, err := time.Parse(layout, id); err == nil {
			_, offset := t.Zone()
			return time.FixedZone(t.Format("-07:00"), offset), nil
		}
	}
	return time.LoadLocation(id)
}

func (n *naming) setPartitioner(c connect.Config) (err error) {
	format := "'year'=YYYY/'month'=MM/'day'=dd"
	switch simpleName(c.String("partitioner.class")) {
	case "DefaultPartitioner":
		return nil
	case "FieldPartitioner":
		if n.fields = c.List("partition.field.name"); n.fields == nil {
			return invalid("partition.field.name", "is required with FieldPartitioner")
		}
		return nil
	case "DailyPartitioner":
		n.period = 24 * time.Hour
	case "HourlyPartitioner":
		format, n.period = format+"/'hour'=HH", time.Hour
	default:
		if format = c.String("path.format"); format == "" {
			return invalid("path.format", "is required with TimeBasedPartitioner")
		}
		if n.period = c.Duration("partition.duration.ms"); n.period <= 0 {
			return invalid("partition.duration.ms", "must be positive for TimeBasedPartitioner")
		}
	}
	if n.path, err = temporal.CompileJoda(strings.Trim(format, "/")); err != nil {
		return invalid("path.format", err.Error())
	}
	if textField.MatchString(quotedText.ReplaceAllString(format, " ")) &&
		!english.MatchString(c.String("locale")) {
		return invalid("locale", "month and day names are English; use en, or numbers in path.format")
	}
	longest := time.Date(2020, time.September, 30, 23, 59, 59, 999e6, time.UTC)
	return checkPath("path.format", n.path.Format(longest))
}

func checkPath(setting, path string) error {
	if !fs.ValidPath(path) || path == "." || len(path) > maxPathBytes ||
		strings.ContainsFunc(path, unicode.IsControl) {
		return invalid(setting, fmt.Sprintf(
			`must be a path of at most %d bytes, without empty, "." or ".." parts`, maxPathBytes))
	}
	return nil
}

// place returns the directory of a record, and its time by timestamp.extractor.
func (n *naming) place(r *connect.SinkRecord, now time.Time) (
	d directory, at time.Time, err error,
) {
	d = directory{topic: r.Topic, tombstones: r.Value.Data == nil}
	truncates := transform.IsTruncate(&r.Record) // it has no row with a time or a field
	switch {
	case n.extractor == "Wallclock":
		at = now
	case n.extractor == "Record" || d.tombstones || truncates:
		at = r.Time
	default:
		at, err = fieldTime(r.Value, n.timeField)
	}
	switch {
	case err != nil:
	case d.tombstones:
		d.path = n.tombstones
	case n.fields != nil:
		d.path, err = fieldPath(r.Value, n.fields)
		if err != nil && truncates { // without a schema
			d.path, err = fieldPath(data.Value{}, n.fields)
		}
	default:
		d.period = n.periodStart(at, n.period)
	}
	return d, at, err
}

// periodStart rounds the local time down to a multiple of period. Without a period it returns 0.
func (n *naming) periodStart(t time.Time, period time.Duration) int64 {
	if period <= 0 {
		return 0
	}
	_, offset := t.In(n.zone).Zone()
	local, length := t.UnixMilli()+1000*int64(offset), period.Milliseconds()
	return local - (local%length+length)%length
}

// stem returns the key, without its extension, of the object that starts with a record. The file
// name has the original topic, so it stays unique if a transform merges topics.
func (n *naming) stem(d directory, at time.Time, first connect.Origin) (string, error) {
	topic := url.QueryEscape(d.topic)
	if topic == "." || topic == ".." {
		topic = strings.ReplaceAll(topic, ".", "%2E")
	}
	if topic == "" || len(topic) > maxTopicBytes {
		return "", fmt.Errorf("the transformed topic name must have 1 to %d bytes", maxTopicBytes)
	}
	path := fmt.Sprintf("partition=%d", first.Partition)
	if d.path != "" {
		path = d.path
	} else if n.period > 0 {
		name, offset := at.In(n.zone).Zone()
		start := time.UnixMilli(d.period - 1000*int64(offset))
		path = n.path.Format(start.In(time.FixedZone(name, offset)))
	}
	stem := fmt.Sprintf("%s%s/%s/%s%s%d%s%0*d", n.prefix, topic, path, url.QueryEscape(first.Topic),
		n.delimiter, first.Partition, n.delimiter, n.offsetWidth, first.Offset)
	if len(stem) > maxStemBytes {
		return "", fmt.Errorf("the object's key would exceed %d bytes; partition by shorter fields",
			maxStemBytes)
	}
	return stem, nil
}

// topicPrefix returns the start of a stem, up to and including the topic's directory.
func (n *naming) topicPrefix(stem string) string {
	topic, _, _ := strings.Cut(stem[len(n.prefix):], "/")
	return n.prefix + topic + "/"
}

// parseKey splits a key whose file name is one that stem could produce for topic.
func (n *naming) parseKey(key, topic string) (p connect.TopicPartition, o listedObject, ok bool) {
	name := key[strings.LastIndexByte(key, '/')+1:]
	numbers, ok := strings.CutPrefix(name, url.QueryEscape(topic)+n.delimiter)
	if !ok {
		return p, o, false
	}
	number, rest, _ := strings.Cut(numbers, n.delimiter)
	suffix := strings.TrimLeft(rest, "0123456789")
	partition, badPartition := strconv.ParseInt(number, 10, 32)
	offset, badOffset := strconv.ParseInt(strings.TrimSuffix(rest, suffix), 10, 64)
	if badPartition != nil || badOffset != nil {
		return p, o, false
	}
	p = connect.TopicPartition{Topic: topic, Partition: int32(partition)}
	o = listedObject{offset: offset,
		prefix: unique.Make(strings.TrimSuffix(key, rest)), suffix: unique.Make(suffix)}
	return p, o, n.stemOf(o)+suffix == key
}

func (n *naming) stemOf(o listedObject) string {
	return fmt.Sprintf("%s%0*d", o.prefix.Value(), n.offsetWidth, o.offset)
}
