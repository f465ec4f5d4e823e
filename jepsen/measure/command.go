package measure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"odradek/node"
)

const (
	// ClassPathVariable supplies the default for --kafka-classpath.
	ClassPathVariable = "KAFKA_CLASSPATH"
	// javaOptionsDefault selects the garbage collector with the least CPU and memory overhead, and a
	// heap that grows only if the state needs it.
	javaOptionsDefault = "-XX:+UseSerialGC -Xmn128m -Xms192m -Xmx4g"
)

// Main runs a command until it returns or is interrupted, and reports its error.
func Main(name string, run func(_ context.Context, args []string, stdout, stderr io.Writer) error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if err != nil && !errors.Is(err, pflag.ErrHelp) {
		fmt.Fprintln(os.Stderr, name+":", err)
		os.Exit(1)
	}
}

// Bench holds the flags and resources common to all comparisons with Java.
type Bench struct {
	ClassPath               string
	WarmUpTime, MeasureTime time.Duration
	GoOnly                  bool
	// Dir is a temporary directory that exists during Run.
	Dir      string
	Progress Progress

	name, javaOptions string
	json              bool
}

// Flags returns a command's flag set, with the common flags. The durations in b are the defaults.
// unit is the help's name for one measured item, such as "query".
func (b *Bench) Flags(name, unit string, stderr io.Writer) *pflag.FlagSet {
	b.name, b.Progress = name, NewProgress(stderr)
	f := pflag.NewFlagSet(name, pflag.ContinueOnError)
	f.SetOutput(stderr)
	f.StringVar(&b.ClassPath, "kafka-classpath", os.Getenv(ClassPathVariable),
		"class path with the jars of Apache Kafka (or $"+ClassPathVariable+")")
	f.StringVar(&b.javaOptions, "java-options", javaOptionsDefault, "JVM options")
	f.DurationVar(&b.WarmUpTime, "warm-up", b.WarmUpTime, "Java's least warm-up time per "+unit)
	f.DurationVar(&b.MeasureTime, "measure", b.MeasureTime,
		"Java's approximate time for the measured round")
	f.BoolVar(&b.GoOnly, "go-only", false, "run without Java")
	f.BoolVar(&b.json, "json", false, "print JSON instead of Markdown")
	return f
}

// Parse parses the arguments and validates the common flags.
func (b *Bench) Parse(f *pflag.FlagSet, args []string) error {
	switch err := f.Parse(args); {
	case err != nil:
		return err
	case f.NArg() > 0:
		return fmt.Errorf("unexpected argument %q; quote a class path that contains *", f.Arg(0))
	case b.WarmUpTime < 0:
		return errors.New("--warm-up must not be negative")
	case b.MeasureTime <= 0 || b.MeasureTime > roundTimeMax:
		return fmt.Errorf("--measure must be positive and at most %v", roundTimeMax)
	}
	return nil
}

// Report is the result of a command. With --json, it is encoded directly.
type Report interface{ Markdown() string }

// Run builds the programs, measures them and prints the report, even if some measurements failed.
func (b *Bench) Run(ctx context.Context, stdout io.Writer, build func(context.Context) error,
	measure func(context.Context) (Report, error)) (err error) {
	if runtime.GOOS != "linux" {
		return errors.New("the measurements need Linux's /proc")
	}
	if b.Dir, err = os.MkdirTemp("", b.name); err != nil {
		return err
	}
	defer os.RemoveAll(b.Dir)
	if err := build(ctx); err != nil {
		return err
	}
	report, err := measure(ctx)
	if b.json {
		return errors.Join(err, json.NewEncoder(stdout).Encode(report))
	}
	fmt.Fprint(stdout, report.Markdown())
	return err
}

// CheckList validates the values of a flag.
func CheckList(flag string, values, valid []string) error {
	for _, value := range values {
		if !slices.Contains(valid, value) {
			return fmt.Errorf("%s: unknown value %q; choose from %v", flag, value, valid)
		}
	}
	return nil
}

// JavaCommand returns a command line for a JVM whose compiler threads never exit, so that their
// CPU time can be read.
func (b *Bench) JavaCommand(arguments ...string) []string {
	java := strings.Fields("java -XX:-UseDynamicNumberOfCompilerThreads " + b.javaOptions)
	return append(java, arguments...)
}

// StartBroker starts a single node on a free loopback port. The node acknowledges writes once they
// are in the page cache, and flushes them in the background.
func StartBroker(ctx context.Context, dir string) (*node.Node, error) {
	return node.Start(ctx, node.Config{Settings: map[string]string{
		"listeners":                        "PLAINTEXT://127.0.0.1:0",
		"log.dirs":                         dir,
		"flush.policy":                     "background",
		"shards":                           "1",
		"group.initial.rebalance.delay.ms": "0",
		// Postpone retention for a day. It would delete the benchmark's records, which have old
		// timestamps.
		"log.retention.check.interval.ms": "86400000",
	}})
}
