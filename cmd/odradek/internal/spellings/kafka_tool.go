package spellings

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"odradek/cmd/internal/cli"
)

// The command line of one of Apache Kafka's shell tools is translated when the binary is invoked
// through a link such as kafka-topics.sh. The container image provides those links, so that health
// checks and startup scripts written for Kafka's image keep working. Except for lists of names and
// offsets, the output is in odradek's format.

// clientPropertyAdvice names the replacement for --producer-property and the like.
const clientPropertyAdvice = "put security settings in a file and pass --command-config FILE"

// KafkaToolName returns the tool name for a program path and reports whether it is a Kafka tool.
func KafkaToolName(program string) (string, bool) {
	name := strings.TrimSuffix(filepath.Base(program), ".sh")
	return name, strings.HasPrefix(name, "kafka-")
}

// RunKafkaTool translates a Kafka tool's arguments, passes them to run and returns the exit status.
func RunKafkaTool(ctx context.Context, tool string, args []string, c *cli.Console,
	run func(context.Context, []string, *cli.Console) int) int {
	given, err := parseKafkaFlags(tool, args)
	var line kafkaToolLine
	if err == nil {
		line, err = given.translate(tool)
	}
	if err != nil {
		fmt.Fprintf(c.Err, "%s: %v\n", tool, err)
		return cli.ExitUsage
	}
	for _, name := range given.ignored {
		fmt.Fprintf(c.Err, "%s: warning: ignoring the unsupported property %q\n", tool, name)
	}
	adapted := *c
	adapted.KafkaTool = true
	adapted.In = &newlineReader{in: c.In}
	adapted.Terminal = nil // Kafka's tools never ask for confirmation
	if tool != "kafka-console-producer" {
		adapted.InTerminal = false
	}
	if line.columns != nil {
		rows := &columnWriter{out: c.Out, columns: line.columns}
		defer rows.flush()
		adapted.Out, adapted.OutTerminal = rows, false
	}
	return run(ctx, line.args, &adapted)
}

// translateTool returns the odradek arguments that RunKafkaTool would use.
func translateTool(tool string, args []string) ([]string, error) {
	given, err := parseKafkaFlags(tool, args)
	if err != nil {
		return nil, err
	}
	line, err := given.translate(tool)
	return line.args, err
}

// kafkaToolLine is the odradek command line equivalent to a Kafka tool invocation.
type kafkaToolLine struct {
	args []string
	// columns, if set, selects the output columns to print, joined by colons as scripts written for
	// the Kafka tool expect.
	columns []int
}

// kafkaFlags holds the parsed flags of a Kafka tool.
type kafkaFlags struct {
	names  []string
	values map[string][]string
	// repeated is a flag that selects one object, but was given several.
	repeated string
	// err is set by a translator that cannot preserve the meaning of the flags.
	err error
	// ignored lists the values of --property that have no effect.
	ignored []string
}

// kafkaSwitches returns the flags that take no value.
func kafkaSwitches() []string {
	return []string{"all-groups", "all-topics", "alter", "create", "delete", "delete-offsets",
		"describe", "dry-run", "entity-default", "exclude-internal", "execute", "from-beginning",
		"if-exists", "if-not-exists", "list", "members", "offsets", "reset-offsets", "state",
		"to-current", "to-earliest", "to-latest", "verbose", "force", "all"}
}

func parseKafkaFlags(tool string, args []string) (*kafkaFlags, error) {
	if kafkaTranslator(tool) == nil {
		return nil, errors.New("this tool is not supported: see `odradek --help`, or run " +
			"Apache Kafka's tool from another machine")
	}
	given := &kafkaFlags{values: map[string][]string{}}
	for i := 0; i < len(args); i++ {
		name, ok := strings.CutPrefix(args[i], "--")
		if !ok || name == "" {
			return nil, fmt.Errorf("unexpected argument %q: expected a flag", args[i])
		}
		name, value, joined := strings.Cut(name, "=")
		if !joined && !slices.Contains(kafkaSwitches(), name) {
			if i++; i == len(args) {
				return nil, fmt.Errorf("--%s requires a value", name)
			}
			value = args[i]
		}
		given.names = append(given.names, name)
		given.values[name] = append(given.values[name], value)
	}
	return given, nil
}

// has reports whether a boolean flag was given. Like f.all and f.one, it removes the flag from
// f.values, so that translate can report the flags that remain as unsupported.
func (f *kafkaFlags) has(name string) bool { return f.all(name) != nil }

func (f *kafkaFlags) all(name string) []string {
	values := f.values[name]
	delete(f.values, name)
	return values
}

func (f *kafkaFlags) one(name string) string {
	if values := f.all(name); len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}

// only is like one, for a flag that selects an object.
func (f *kafkaFlags) only(name string) string {
	if len(f.values[name]) > 1 {
		f.repeated = name
	}
	return f.one(name)
}

// translate builds the odradek command line. A flag that the tool's translator did not read is an
// error, because ignoring it could change the command's meaning.
func (f *kafkaFlags) translate(tool string) (kafkaToolLine, error) {
	brokers := f.all("bootstrap-server")
	properties := cmp.Or(f.one("command-config"), f.one("producer.config"), f.one("consumer.config"))
	force := f.has("force")
	line := kafkaTranslator(tool)(f)
	if f.repeated != "" {
		return line, fmt.Errorf("--%s is repeated: run the tool once for each value", f.repeated)
	}
	if f.has("producer-property") || f.has("consumer-property") || f.has("command-property") {
		return line, errors.New("client properties are not supported as flags: " + clientPropertyAdvice)
	}
	for _, name := range f.names {
		if f.values[name] != nil {
			return line, fmt.Errorf("--%s is not supported: see `odradek --help`, or run Apache Kafka's "+
				"tool from another machine", name)
		}
	}
	if len(line.args) == 0 {
		return line, fmt.Errorf("specify an action, such as --list, --describe or --create")
	}
	if force {
		line.args = append(line.args, "--force")
	}
	// An empty address is passed on too, so that it does not select the current profile.
	line = line.each("--bootstrap", brokers)
	if properties != "" {
		line.args = append(line.args, "--command-config", properties)
	}
	return line, f.err
}

// columnWriter selects columns from tab-separated lines and joins them with colons.
type columnWriter struct {
	out     io.Writer
	columns []int
	rest    []byte
}

func (w *columnWriter) Write(text []byte) (int, error) {
	w.rest = append(w.rest, text...)
	for {
		line, rest, whole := strings.Cut(string(w.rest), "\n")
		if !whole {
			return len(text), nil
		}
		var chosen []string
		for i, field := range strings.Split(line, "\t") {
			if slices.Contains(w.columns, i) {
				chosen = append(chosen, field)
			}
		}
		if _, err := fmt.Fprintln(w.out, strings.Join(chosen, ":")); err != nil {
			return 0, err
		}
		w.rest = []byte(rest)
	}
}

// flush writes an unterminated last line.
func (w *columnWriter) flush() {
	if len(w.rest) > 0 {
		_, _ = w.Write([]byte("\n")) // the reader may have closed the pipe
	}
}
