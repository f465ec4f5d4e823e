package s3

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/httptransport"
)

// maxBufferBytes keeps an object well within the 5 GiB of one part of an upload.
const maxBufferBytes = 1 << 30

// Sink returns the plugin of the S3 sink.
func Sink() connect.Plugin {
	return connect.Plugin{
		Name:    "s3-sink",
		Aliases: []string{"io.confluent.connect.s3.S3SinkConnector"},
		Settings: slices.Concat(clientSettings, credentialSettings, roleSettings, objectSettings,
			namingSettings, attributeSettings, httptransport.TLSSettings(tlsPrefix),
			unimplementedSettings()),
		// Keys are rarely stored, so the default is a converter that accepts any key.
		Defaults: map[string]string{"key.converter": "ByteArrayConverter"},
		Validate: validate,
		OpenSink: open,

		HandlesRestores: true,
	}
}

var objectSettings = []connect.Setting{
	{Name: "format.class", Type: connect.Class, Default: "JsonFormat",
		Doc: "The format of objects. ByteArrayFormat writes raw lines. ParquetFormat needs values " +
			"with a schema of up to 4,096 columns and 50 levels. In Parquet, a value that is not " +
			"a struct is the column value, and numeric dates and times become DATE, TIME and " +
			"TIMESTAMP. A decimal has its declared precision, or 38. It becomes a string if the " +
			"precision is higher, or the scale does not fit it.",
		Values: formatClasses},
	{Name: "format.bytearray.extension", Default: ".bin", Doc: "The extension of ByteArrayFormat."},
	{Name: "format.bytearray.separator", Doc: "The text after each record. By default, a newline."},
	{Name: "store.kafka.keys", Type: connect.Boolean, Default: "false",
		Doc: "Write the keys to .keys objects, in the order of the values. It needs " +
			"keys.format.class. Set key.converter to store keys as text instead of base64."},
	{Name: "store.kafka.headers", Type: connect.Boolean, Default: "false",
		Doc: "Write the headers to .headers objects, in the order of the values. It needs " +
			"headers.format.class. A header that is not UTF-8 is stored in base64."},
	{Name: "keys.format.class", Type: connect.Class, Doc: "The format for store.kafka.keys."},
	{Name: "headers.format.class", Type: connect.Class, Doc: "The format for store.kafka.headers."},
	{Name: "s3.compression.type", Default: "none", Values: []string{"none", "gzip", "zstd"},
		Doc: "The compression of JsonFormat and ByteArrayFormat."},
	{Name: "s3.compression.level", Type: connect.Int, Default: "-1",
		Doc: "The level of gzip, from 0 to 9, or -1 for its default."},
	{Name: "parquet.codec", Default: "snappy",
		Values: []string{"none", "uncompressed", "snappy", "gzip", "brotli", "zstd"},
		Doc:    "The compression of ParquetFormat."},
	{Name: "json.decimal.format", Default: "NUMERIC", Values: []string{"NUMERIC", "BASE64"},
		Doc: "How JsonFormat writes decimals."},
	{Name: "schema.compatibility", Default: "NONE", Aliases: []string{"s3.schema.compatibility"},
		Values: []string{"NONE", "BACKWARD", "FORWARD", "FULL"},
		Doc: "Except with NONE, a record that would be projected to another schema halts its " +
			"topic. Values without a schema version are not affected."},
	{Name: "behavior.on.null.values", Default: "fail", Values: []string{"fail", "ignore", "write"},
		Doc: "Whether a tombstone is a bad record, is skipped, or has its key written."},
	{Name: "flush.size", Type: connect.Int, Default: "1000000",
		Doc: "The maximum number of records of a partition that are uploaded together."},
	{Name: "rotate.size.bytes", Type: connect.Long, Default: "33554432",
		Doc: "The size, before compression, at which an object is uploaded. The maximum is 1 GiB."},
	{Name: "rotate.interval.ms", Type: connect.Long, Default: "-1",
		Doc: "A record this much later than an object's first starts a new object. -1 disables it."},
	{Name: "rotate.schedule.interval.ms", Type: connect.Long, Default: "600000",
		Doc: "Objects are uploaded at each multiple of this interval, even without new records. -1 " +
			"disables it."},
	{Name: "buffer.memory", Type: connect.Long, Default: "67108864",
		Doc: "The bytes that a task buffers before it uploads its largest batch. The encoded copy " +
			"of that batch does not count. The maximum is 1 GiB."},
}

// classNames returns the simple and the full name of each class.
func classNames(prefix string, classes ...string) (names []string) {
	for _, class := range classes {
		names = append(names, simpleName(class), prefix+class)
	}
	return names
}

func simpleName(class string) string { return class[strings.LastIndexByte(class, '.')+1:] }

func invalid(setting, message string) error {
	return &connect.SettingError{Name: setting, Message: message}
}

func validate(c connect.Config) error {
	between := func(setting string, low, high int64) error {
		if n := c.Int64(setting); n < low || n > high {
			return invalid(setting, fmt.Sprintf("must be from %d to %d", low, high))
		}
		return nil
	}
	_, badNaming := newNaming(c)
	_, badFormat := newViews(c)
	_, badAttributes := newAttributes(c)
	_, badProxy := proxy(c)
	return errors.Join(validateClient(c), badNaming, badFormat, badAttributes, badProxy,
		validateCredentials(c),
		between("filename.offset.zero.pad.width", 0, 40),
		between("partitioner.max.open.files", -1, 10_000),
		between("flush.size", 1, math.MaxInt32),
		between("rotate.size.bytes", 1, maxBufferBytes),
		between("buffer.memory", 1, maxBufferBytes),
		between("s3.compression.level", -1, 9),
		between("s3.part.retries", 0, 100))
}

// inapplicable returns the explicit settings that the chosen partitioner or format does not use.
func inapplicable(c connect.Config) (names []string) {
	partitioner := simpleName(c.String("partitioner.class"))
	for name, used := range map[string]bool{
		"path.format":           partitioner == "TimeBasedPartitioner",
		"partition.duration.ms": partitioner == "TimeBasedPartitioner",
		"partition.field.name":  partitioner == "FieldPartitioner",
		"s3.compression.type":   simpleName(c.String("format.class")) != "ParquetFormat",
	} {
		if c.Has(name) && !used {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
