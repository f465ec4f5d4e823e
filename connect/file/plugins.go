package file

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"odradek/connect"
	"odradek/connect/file/internal/appender"
	"odradek/connect/file/internal/lines"
	"odradek/connect/file/internal/tail"
)

const (
	maxBatchSize = 100_000
	maxLineBytes = 64 << 20
)

// Source returns the plugin that sends each line of the matching files as a record.
func Source() connect.Plugin {
	return connect.Plugin{
		Name:     "file-source",
		Aliases:  javaNames("FileStreamSource"),
		Defaults: textConverters(),
		Settings: []connect.Setting{
			{Name: "file", Required: true, Doc: "A path, or a pattern with *, **, ?, [a-z] or {a,b}."},
			{Name: "topic", Required: true, Doc: "The topic to write to."},
			{Name: "batch.size", Type: connect.Int, Default: "2000", Doc: "Maximum lines per batch."},
			{Name: "file.encoding", Default: "UTF-8", Values: slices.Clone(lines.Names),
				Doc: "The encoding of files without a byte-order mark."},
			{Name: "file.path.in", Type: connect.List, Values: []string{"key", "header"},
				Doc: "Puts the file's path in the record's key, its header file.path, or both."},
			{Name: "max.line.bytes", Type: connect.Int, Default: "524288",
				Doc: "Longer lines are split into several records."},
			{Name: "partial.line.timeout.ms", Type: connect.Long, Default: "0",
				Doc: "Sends a last line without a newline after this idle time. 0 waits for one."},
		},
		Validate:     validateSource,
		CheckOffsets: tail.CheckOffsets,
		OpenSource:   openSource,
	}
}

// Sink returns the plugin that appends each record's value to a file as a line.
func Sink() connect.Plugin {
	return connect.Plugin{
		Name:     "file-sink",
		Aliases:  javaNames("FileStreamSink"),
		Defaults: textConverters(),
		Settings: []connect.Setting{
			{Name: "file", Required: true, Doc: "The file to append to. Its directory must exist."},
		},
		Validate: validatePath,
		Tasks:    func(connect.Config, int) int { return 1 },
		OpenSink: func(_ context.Context, task *connect.Task) (connect.Sink, error) {
			return appender.Open(task, pathOf(task.Config))
		},
	}
}

func javaNames(short string) []string {
	return []string{
		"org.apache.kafka.connect.file." + short + "Connector", short + "Connector", short}
}

func textConverters() map[string]string {
	const converter = "org.apache.kafka.connect.storage.StringConverter"
	return map[string]string{"key.converter": converter, "value.converter": converter}
}

func pathOf(config connect.Config) string { return strings.TrimSpace(config.String("file")) }

func validatePath(config connect.Config) error {
	if strings.HasPrefix(pathOf(config), "~/") {
		return &connect.SettingError{Name: "file", Message: "~ is not expanded; use an absolute path"}
	}
	return nil
}

func validateSource(config connect.Config) error {
	problems := []error{validatePath(config)}
	check := func(valid bool, name, message string) {
		if !valid {
			problems = append(problems, &connect.SettingError{Name: name, Message: message})
		}
	}
	checkRange := func(name string, low, high int) {
		n := config.Int(name)
		check(low <= n && n <= high, name, fmt.Sprintf("must be from %d to %d", low, high))
	}
	check(doublestar.ValidatePattern(pathOf(config)), "file",
		`invalid pattern; write a literal bracket or brace as \[ or \{`)
	check(!strings.Contains(config.String("topic"), ","), "topic", "must be a single topic")
	check(config.Int64("partial.line.timeout.ms") >= 0, "partial.line.timeout.ms",
		"must not be negative")
	checkRange("batch.size", 1, maxBatchSize)
	checkRange("max.line.bytes", lines.MinLimit, maxLineBytes)
	return errors.Join(problems...)
}

func openSource(_ context.Context, task *connect.Task) (connect.Source, error) {
	config := task.Config
	source, err := tail.Open(task, tail.Options{
		Pattern:        pathOf(config),
		Topic:          strings.TrimSpace(config.String("topic")),
		BatchSize:      config.Int("batch.size"),
		MaxLineBytes:   config.Int("max.line.bytes"),
		Encoding:       lines.Encoding(slices.Index(lines.Names, config.String("file.encoding"))),
		PartialTimeout: config.Duration("partial.line.timeout.ms"),
		PathKey:        slices.Contains(config.List("file.path.in"), "key"),
		PathInHeader:   slices.Contains(config.List("file.path.in"), "header"),
	})
	if err != nil {
		return nil, err
	}
	return source, nil
}
