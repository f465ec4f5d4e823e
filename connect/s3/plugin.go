package s3

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/s3/internal/objectformat"
)

// maxBufferBytes keeps an object well within the 5 GiB of one part of an upload.
const maxBufferBytes = 1 << 30

// Sink returns the plugin of the S3 sink.
func Sink() connect.Plugin {
	return connect.Plugin{
		Name:     "s3-sink",
		Aliases:  []string{"io.confluent.connect.s3.S3SinkConnector"},
		Settings: slices.Concat(clientSettings, credentialSettings, objectSettings, namingSettings),
		// Keys are not stored, so the default is a converter that accepts any key.
		Defaults: map[string]string{"key.converter": "ByteArrayConverter"},
		Validate: validate,
		OpenSink: open,
	}
}

var objectSettings = []connect.Setting{
	{Name: "format.class", Type: connect.Class, Default: "JsonFormat", Doc: "The format of objects.",
		Values: classNames("io.confluent.connect.s3.format.",
			"json.JsonFormat", "parquet.ParquetFormat", "bytearray.ByteArrayFormat")},
	{Name: "s3.compression.type", Default: "none", Values: []string{"none", "gzip", "zstd"},
		Doc: "The compression of JsonFormat and ByteArrayFormat."},
	{Name: "s3.compression.level", Type: connect.Int, Default: "-1",
		Doc: "The level of gzip, from 0 to 9, or -1 for its default."},
	{Name: "parquet.codec", Default: "snappy", Values: []string{"none", "snappy", "gzip", "zstd"},
		Doc: "The compression of ParquetFormat."},
	{Name: "json.decimal.format", Default: "NUMERIC", Values: []string{"NUMERIC", "BASE64"},
		Doc: "How JsonFormat writes decimals."},
	{Name: "schema.compatibility", Default: "NONE", Values: []string{"NONE"},
		Doc: "A new schema starts a new Parquet object."},
	{Name: "behavior.on.null.values", Default: "fail", Values: []string{"fail", "ignore"},
		Doc: "Whether a tombstone is a bad record or is skipped."},
	{Name: "flush.size", Type: connect.Int, Default: "1000000",
		Doc: "The maximum number of records in an object."},
	{Name: "rotate.size.bytes", Type: connect.Long, Default: "33554432",
		Doc: "The size, before compression, at which an object is uploaded."},
	{Name: "rotate.interval.ms", Type: connect.Long, Default: "-1",
		Doc: "A record this much later than an object's first starts a new object. -1 disables it."},
	{Name: "rotate.schedule.interval.ms", Type: connect.Long, Default: "600000",
		Doc: "Objects are uploaded at each multiple of this interval. -1 disables it."},
	{Name: "buffer.memory", Type: connect.Long, Default: "67108864",
		Doc: "The bytes that a task buffers before it uploads its largest object."},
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
	_, badEndpoint := endpoint(c)
	_, badNaming := newNaming(c)
	_, badFormat := newFormat(c)
	_, badEncryption := encryption(c)
	return errors.Join(badEndpoint, badNaming, badFormat, badEncryption, validateCredentials(c),
		between("flush.size", 1, math.MaxInt32),
		between("rotate.size.bytes", 1, maxBufferBytes),
		between("buffer.memory", 1, maxBufferBytes),
		between("s3.compression.level", -1, 9),
		between("s3.part.retries", 0, 100))
}

func newFormat(c connect.Config) (objectformat.Format, error) {
	class, compression := simpleName(c.String("format.class")), c.String("s3.compression.type")
	if class != "ParquetFormat" {
		return &objectformat.Lines{
			Raw:         class == "ByteArrayFormat",
			JSON:        data.JSONFormat{NumericDecimals: c.String("json.decimal.format") == "NUMERIC"},
			Compression: compression,
			Level:       c.Int("s3.compression.level"),
		}, nil
	}
	if compression != "none" {
		return nil, invalid("s3.compression.type", "does not apply to Parquet; use parquet.codec")
	}
	return &objectformat.Parquet{Codec: c.String("parquet.codec")}, nil
}
