package kafkatool

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/console"
)

// Under the name of one of Apache Kafka's tools (a link kafka-topics.sh to this program,
// as our container image has them) odradek takes that tool's flags and does what they ask
// for by its own commands. Health checks and start-up scripts that were written for
// Kafka's image go on working; their output is ours, but for lists of names.

// Name is the tool that a program's name stands for.
func Name(program string) (string, bool) {
	name := strings.TrimSuffix(filepath.Base(program), ".sh")
	return name, strings.HasPrefix(name, "kafka-")
}

// Run is run for one of Kafka's tools.
func Run(ctx context.Context, tool string, args []string, c *console.Console,
	run func(context.Context, []string, *console.Console) int) int {
	given, err := parseKafkaFlags(args)
	var line kafkaToolLine
	if err == nil {
		line, err = given.translate(tool)
	}
	if err != nil {
		fmt.Fprintf(c.Err, "%s: %v\n", tool, err)
		return clierr.ExitUsage
	}
	if line.columns != nil {
		rows := &columnWriter{out: c.Out, columns: line.columns}
		defer rows.end()
		tabs := *c
		tabs.Out, tabs.OutTerminal = rows, false
		c = &tabs
	}
	return run(ctx, line.args, c)
}

// kafkaToolLine is a command line of odradek that does what a tool was asked for.
type kafkaToolLine struct {
	args []string
	// columns, when set, are those of the command's tab-separated output that the tool
	// prints, with colons between them: scripts read them.
	columns []int
}

// kafkaFlags are the flags that a tool was given.
type kafkaFlags struct {
	names  []string
	values map[string][]string
}

// kafkaSwitches are flags without a value.
func kafkaSwitches() []string {
	return []string{"all-groups", "all-topics", "alter", "create", "delete", "delete-offsets",
		"describe", "dry-run", "exclude-internal", "execute", "from-beginning", "if-exists",
		"if-not-exists", "list", "members", "offsets", "reset-offsets", "state", "to-current",
		"to-earliest", "to-latest", "verbose"}
}

func parseKafkaFlags(args []string) (*kafkaFlags, error) {
	given := &kafkaFlags{values: map[string][]string{}}
	for i := 0; i < len(args); i++ {
		name, ok := strings.CutPrefix(args[i], "--")
		if !ok || name == "" {
			return nil, fmt.Errorf("%q is no flag", args[i])
		}
		name, value, joined := strings.Cut(name, "=")
		if !joined && !slices.Contains(kafkaSwitches(), name) {
			if i++; i == len(args) {
				return nil, fmt.Errorf("--%s wants a value after it", name)
			}
			value = args[i]
		}
		given.names = append(given.names, name)
		given.values[name] = append(given.values[name], value)
	}
	return given, nil
}

// has takes a switch; all and one take flags with a value.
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

// translate makes the command line; a flag that nothing takes is an error, since to go on
// without it would not be what was asked for.
func (f *kafkaFlags) translate(tool string) (kafkaToolLine, error) {
	translator := kafkaTranslator(tool)
	if translator == nil {
		return kafkaToolLine{}, fmt.Errorf("this tool is not here: see `odradek --help`, or use " +
			"Apache Kafka's own from another machine")
	}
	brokers := f.one("bootstrap-server")
	properties := cmp.Or(f.one("command-config"), f.one("producer.config"), f.one("consumer.config"))
	line := translator(f)
	for _, name := range f.names {
		if f.values[name] != nil {
			return line, fmt.Errorf("--%s is not taken here: see `odradek --help`, or use Apache "+
				"Kafka's own tool from another machine", name)
		}
	}
	if len(line.args) == 0 {
		return line, fmt.Errorf("say what to do: --list, --describe, --create and so on")
	}
	if brokers != "" {
		line.args = append(line.args, "--bootstrap", brokers)
	}
	if properties != "" {
		line.args = append(line.args, "--command-config", properties)
	}
	return line, nil
}

// columnWriter passes on some columns of tab-separated lines, with colons between them.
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

// end writes what stands behind the last newline.
func (w *columnWriter) end() {
	if len(w.rest) > 0 {
		_, _ = w.Write([]byte("\n")) // who reads no more has seen enough
	}
}
