package measure

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/pflag"

	"odradek/node"
)

const (
	// ClassPathVariable supplies the default for --kafka-classpath.
	ClassPathVariable = "KAFKA_CLASSPATH"
	// JavaOptionsDefault selects the collector with the least CPU and memory
	// overhead, and a heap that grows only if the state needs it.
	JavaOptionsDefault = "-XX:+UseSerialGC -Xmn128m -Xms192m -Xmx4g"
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
func JavaCommand(options string, arguments ...string) []string {
	return append(strings.Fields("java -XX:-UseDynamicNumberOfCompilerThreads "+options), arguments...)
}

// StartBroker starts a single node in page cache mode on a free loopback port.
func StartBroker(ctx context.Context, dir string) (*node.Node, error) {
	return node.Start(ctx, node.Config{Settings: map[string]string{
		"listeners":                        "PLAINTEXT://127.0.0.1:0",
		"log.dirs":                         dir,
		"flush.policy":                     "background",
		"shards":                           "1",
		"group.initial.rebalance.delay.ms": "0",
		"log.retention.check.interval.ms":  "86400000", // the events have old timestamps
	}})
}
