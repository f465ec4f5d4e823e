package file

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
)

const (
	maxBatchSize = 100_000
	maxLineBytes = 64 << 20

	startSetting        = "multiline.start.pattern"
	continuationSetting = "multiline.continuation.pattern"
)

func sourceSettings() []connect.Setting {
	return append([]connect.Setting{
		{Name: "file",
			Doc: "A path, or a pattern with *, **, ?, [a-z] or {a,b}. Files may appear later, and " +
				"up to 20,000 may match. Wildcards skip hidden files, pipes and devices. Files may " +
				"be compressed with gzip, bzip2, xz, zstd, lz4 or zip. Copies such as app.log.bak " +
				"are not read. By default, the source reads standard input, which needs connect run " +
				"without --allow flags. The run continues after the end of that input. The source " +
				"has one task, whatever tasks.max is. To rewind a file, set the offset " +
				"{\"position\": BYTES} for the partition {\"filename\": PATH}. Kafka's connector " +
				"counts characters instead of bytes."},
		{Name: "topic", Required: true, Doc: "The topic to write to."},
		{Name: "batch.size", Type: connect.Int, Default: "2000",
			Doc: "The maximum number of records per batch, up to 100,000."},
		{Name: "file.encoding", Default: "UTF-8", Values: slices.Clone(logfile.EncodingNames),
			Doc: "The encoding of files without a byte-order mark. Lines end with LF, CRLF or CR, and " +
				"are converted to UTF-8. Invalid UTF-8 is sent unchanged, with a warning."},
		{Name: "file.path.in", Type: connect.List, Values: []string{"key", "header"},
			Doc: "Puts the file's path in the record's key, its header file.path, or both. A rotated " +
				"file keeps the path of its log, and a symbolic link its own path."},
		{Name: "file.rotated.paths", Type: connect.List,
			Doc: "Patterns of other directories that files are rotated to, such as logrotate's olddir. " +
				"They are relative to the log's directory. If file is one path, they can also match " +
				"rotated files with unusual names."},
		{Name: "max.line.bytes", Type: connect.Int, Default: "524288",
			Doc: "A longer line is split into several records. Each but the last has the header " +
				"file.continued. The maximum is 64 MiB."},
		{Name: "partial.line.timeout.ms", Type: connect.Long, Default: "0",
			Doc: "Sends a last line without a newline after this idle time. 0 waits for one."},
		{Name: startSetting,
			Doc: "A regular expression for the first line of a record. It has RE2 syntax, and " +
				"matches anywhere in the line. Double each backslash in a properties or JSON file. " +
				"Lines are joined with LF. For Go's log package and panics, use " +
				"^([0-9]{4}/|panic:|fatal error:). The envelopes of Docker and CRI logs are not " +
				"removed."},
		{Name: continuationSetting,
			Doc: "A regular expression for the lines that continue a record. It is the alternative to " +
				"multiline.start.pattern. For Java's stack traces, use ^([[:space:]]|Caused by:)."},
		{Name: "multiline.timeout.ms", Type: connect.Long, Default: "2000",
			Doc: "Sends the last multi-line record of a file after this idle time. Later lines form a " +
				"new record."},
		{Name: "multiline.max.lines", Type: connect.Int, Default: "2000",
			Doc: "A multi-line record with more lines is split, with the header file.continued."},
		{Name: "multiline.max.bytes", Type: connect.Int, Default: "524288",
			Doc: "A longer multi-line record is split between lines, with the header file.continued."},
	}, leftovers("poll.interval.ms")...)
}

func sinkSettings() []connect.Setting {
	return append([]connect.Setting{
		{Name: "file",
			Doc: "The file to append to. Its directory must exist, and no other connector may write " +
				"the file. By default, the sink writes to standard output. /dev/stdout, /dev/stderr " +
				"and /dev/null also work, but other pipes and devices do not. The sink has one task, " +
				"whatever tasks.max is."},
		{Name: "file.encoding", Default: "UTF-8", Unsupported: "the sink writes text only as UTF-8; " +
			"use ByteArrayConverter to keep the encoding of the records"},
	}, leftovers("batch.size", "flush.size", "topic", "poll.interval.ms")...)
}

// leftovers declares settings of other connectors that are often copied along.
func leftovers(names ...string) (settings []connect.Setting) {
	for _, name := range names {
		settings = append(settings, connect.Setting{Name: name, Ignored: true,
			Doc: "It belongs to another connector. Kafka's file connector ignores it too."})
	}
	return settings
}

func pathOf(config connect.Config) string { return strings.TrimSpace(config.String("file")) }

func readsStandardInput(config connect.Config) bool {
	return pathOf(config) == "" || pathOf(config) == standardInputPath
}

func validatePath(config connect.Config) error {
	if strings.HasPrefix(pathOf(config), "~/") {
		return &connect.SettingError{Name: "file", Message: "~ is not expanded; use an absolute path"}
	}
	if config.Has("file") && pathOf(config) == "" { // probably an unset variable
		return &connect.SettingError{Name: "file",
			Message: "is empty; set it to a path, or to /dev/stdin or /dev/stdout"}
	}
	return nil
}

func validateSource(config connect.Config) error {
	grouping, err := groupingOf(config)
	problems := []error{validatePath(config), err}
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
	for _, pattern := range config.List("file.rotated.paths") {
		check(doublestar.ValidatePattern(pattern), "file.rotated.paths",
			"invalid pattern; a comma separates patterns, also between braces")
	}
	check(!strings.Contains(config.String("topic"), ","), "topic", "must be a single topic")
	check(config.Int64("partial.line.timeout.ms") >= 0, "partial.line.timeout.ms",
		"must not be negative")
	check(config.Int64("multiline.timeout.ms") > 0, "multiline.timeout.ms", "must be positive")
	checkRange("batch.size", 1, maxBatchSize)
	checkRange("max.line.bytes", logfile.MinLineLimit, maxLineBytes)
	checkRange("multiline.max.bytes", logfile.MinLineLimit, maxLineBytes)
	checkRange("multiline.max.lines", 1, maxLineBytes)
	check(!readsStandardInput(config) || grouping.Pattern == nil && !config.Has("file.path.in") &&
		!config.Has("partial.line.timeout.ms"), "file",
		"a path is required with multi-line records, file.path.in or partial.line.timeout.ms")
	return errors.Join(problems...)
}

func groupingOf(config connect.Config) (g logfile.Grouping, err error) {
	start, continuation := config.String(startSetting), config.String(continuationSetting)
	name := startSetting
	if g.Continuation = continuation != ""; g.Continuation {
		name = continuationSetting
	}
	switch {
	case start != "" && continuation != "":
		return g, &connect.SettingError{Name: name, Message: "set either this or " + startSetting}
	case start == "" && continuation == "":
		return g, nil
	}
	g.MaxLines, g.MaxBytes = config.Int("multiline.max.lines"), config.Int("multiline.max.bytes")
	if g.Pattern, err = regexp.Compile(cmp.Or(start, continuation)); err != nil {
		return g, &connect.SettingError{Name: name, Message: err.Error() +
			"; use RE2 syntax, and double each backslash in a properties or JSON file"}
	}
	return g, nil
}
