package file

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
	"odradek/connect/file/internal/tail"
)

const standardInputPath = "/dev/stdin"

// standardInput outlives the tasks, so that a restarted task gets the uncommitted lines again.
var standardInput = newConsoleInput(os.Stdin)

// Source returns the plugin that sends each line of the matching files as a record.
func Source() connect.Plugin {
	return connect.Plugin{
		Name:         "file-source",
		Aliases:      javaNames("FileStreamSource"),
		Defaults:     textConverters(),
		Settings:     sourceSettings(),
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
		Settings: sinkSettings(),
		Validate: validatePath,
		Tasks:    func(connect.Config, int) int { return 1 },
		OpenSink: openSink,

		HandlesRestores: true,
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

func openSink(_ context.Context, task *connect.Task) (connect.Sink, error) {
	path := pathOf(task.Config)
	if path == "" {
		task.Logger.Info("writing to standard output; set file to write to a file")
	}
	if stream := map[string]io.Writer{
		"": os.Stdout, "/dev/stdout": os.Stdout, "/dev/stderr": os.Stderr, os.DevNull: io.Discard,
	}[path]; stream != nil {
		return newConsoleSink(task, stream), nil
	}
	return openFileSink(task, path)
}

func openSource(_ context.Context, task *connect.Task) (connect.Source, error) {
	config := task.Config
	topic := strings.TrimSpace(config.String("topic"))
	encoding := logfile.Encoding(slices.Index(logfile.EncodingNames, config.String("file.encoding")))
	if readsStandardInput(config) {
		if _, err := task.Access.Stat(standardInputPath); errors.Is(err, connect.ErrNotAllowed) {
			return nil, errors.New("standard input can be read only by `odradek connect run` without " +
				"--allow flags; set file to a path")
		}
		return standardInput.open(task, consoleOptions{Topic: topic, Encoding: encoding,
			BatchSize: config.Int("batch.size"), MaxLineBytes: config.Int("max.line.bytes")})
	}
	grouping, err := groupingOf(config)
	if err != nil {
		return nil, err
	}
	source, err := tail.Open(task, tail.Options{
		Pattern:        pathOf(config),
		Topic:          topic,
		RotatedPaths:   config.List("file.rotated.paths"),
		BatchSize:      config.Int("batch.size"),
		MaxLineBytes:   config.Int("max.line.bytes"),
		Encoding:       encoding,
		PartialTimeout: config.Duration("partial.line.timeout.ms"),
		Grouping:       grouping,
		GroupTimeout:   config.Duration("multiline.timeout.ms"),
		PathKey:        slices.Contains(config.List("file.path.in"), "key"),
		PathInHeader:   slices.Contains(config.List("file.path.in"), "header"),
	})
	if err != nil {
		return nil, err
	}
	return source, nil
}
