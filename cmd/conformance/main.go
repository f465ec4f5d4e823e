package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/conformance/migration"
)

const migrationName = "migration"

// wishes are what the command line asks for.
type wishes struct {
	bootstrap  string
	binary     string
	serve      []string
	only       *regexp.Regexp
	classPath  string
	keep       string
	long       string
	bytes      byteCount
	json       bool
	kills      int
	rounds     int
	partitions int
	time       time.Duration
	// atLeastOnce names the application that runs without transactions, if one does.
	atLeastOnce string
}

// readWishes reads the command line.
func readWishes(arguments []string, errs io.Writer) (wishes, error) {
	w := wishes{bytes: 1 << 30}
	flags := flag.NewFlagSet("conformance", flag.ContinueOnError)
	flags.SetOutput(errs)
	flags.StringVar(&w.bootstrap, "bootstrap", "", "`HOST:PORT` of a running broker (default: build "+
		"and start one)")
	serve := flags.String("serve", "", "start the broker with this `COMMAND`, in which {address} or "+
		"{port}\nand {dir} (the log directory) are substituted")
	flags.StringVar(&w.binary, "binary", "", "`PATH` of the odradek binary (default: build it)")
	only := flags.String("run", "", "run the cases whose names match this `REGEXP`")
	flags.StringVar(&w.classPath, "kafka-classpath", "", "`CLASSPATH` of Kafka's Java tools, such "+
		"as its libs/*\n(default $"+
		classPathVariable+"; without it, their cases are skipped)")
	flags.StringVar(&w.keep, "keep", "",
		"keep the output of group members, and the data and logs of -long "+exactlyOnceName+
			"\nand "+migrationName+", in this `DIR`")
	flags.StringVar(&w.long, "long", "", "run this long `CHECK` instead of the cases:\n"+
		realInputName+": transfer a text file between all clients with every codec;\n"+
		groupsManyName+": time a group of 1,000 members, and 10,000 groups;\n"+
		groupsKillName+": kill the broker repeatedly while groups consume;\n"+
		migrationName+": replace the nodes of a Kafka cluster under load, and put them back;\n"+
		exactlyOnceName+": kill Kafka Connect, Kafka Streams and three nodes repeatedly")
	flags.DurationVar(&w.time, "time", 30*time.Minute, "with -long "+exactlyOnceName+
		": `DURATION` of the kill phase")
	flags.StringVar(&w.atLeastOnce, "at-least-once", "", "with -long "+exactlyOnceName+
		": run this `APPLICATION`, "+connectName+" or "+streamsName+
		",\nwithout transactions, to see the check fail")
	flags.IntVar(&w.kills, "kills", 200, "with -long "+groupsKillName+": `NUMBER` of kills")
	flags.IntVar(&w.rounds, "rounds", 20, "with -long "+migrationName+": `NUMBER` of kill rounds")
	flags.Var(&w.bytes, "bytes", "with -long "+realInputName+": file `SIZE`, such as 64MiB")
	flags.BoolVar(&w.json, "json", false, "with -long "+realInputName+
		": print results as JSON lines, and progress on stderr")
	flags.IntVar(&w.partitions, "partitions", 10_000, "with -long "+groupsManyName+
		": `NUMBER` of partitions for the large group")
	if err := flags.Parse(arguments); err != nil {
		return w, err // it was printed
	}
	w.serve = strings.Fields(*serve)
	err := w.check()
	if flags.NArg() > 0 {
		err = fmt.Errorf("conformance takes no arguments, got %q", flags.Arg(0))
	}
	if err == nil {
		if w.only, err = regexp.Compile(*only); err != nil {
			err = fmt.Errorf("-run: %w", err)
		}
	}
	if err != nil {
		fmt.Fprintln(errs, err)
	}
	return w, err
}

// check refuses values that there are not, and flags that do not go together.
func (w wishes) check() error {
	long := []string{realInputName, groupsManyName, groupsKillName, exactlyOnceName, migrationName}
	switch {
	case len(w.serve) > 0 && w.bootstrap != "":
		return errors.New("-serve and -bootstrap are mutually exclusive")
	case w.long != "" && !slices.Contains(long, w.long):
		return fmt.Errorf("-long: unknown check %q; valid checks: %s", w.long, strings.Join(long, ", "))
	case w.partitions < 2 || w.kills < 1:
		return errors.New("-partitions must be at least 2, and -kills at least 1")
	case w.long != realInputName && w.json:
		return fmt.Errorf("-json requires -long %s", realInputName)
	case (w.long == exactlyOnceName || w.long == migrationName) &&
		(len(w.serve) > 0 || w.bootstrap != ""):
		return fmt.Errorf("-long %s starts its own nodes: omit -serve and -bootstrap", w.long)
	case w.rounds < 1:
		return errors.New("-rounds must be at least 1")
	case w.time <= 0:
		return errors.New("-time must be positive, such as 30m")
	case w.long != exactlyOnceName && w.atLeastOnce != "":
		return fmt.Errorf("-at-least-once requires -long %s", exactlyOnceName)
	case !slices.Contains([]string{"", connectName, streamsName}, w.atLeastOnce):
		return fmt.Errorf("-at-least-once must be %s or %s", connectName, streamsName)
	}
	return nil
}

func main() {
	if len(os.Args) > 1 && os.Args[1] == franzMemberName {
		if err := runFranzMember(os.Args[2:]); err != nil {
			fmt.Println("ended:", err)
			os.Exit(1)
		}
		return
	}
	w, err := readWishes(os.Args[1:], os.Stderr)
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err != nil {
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, w); err != nil {
		fmt.Fprintln(os.Stderr, "conformance:", err)
		stop()
		os.Exit(1)
	}
}

// run prepares the broker and the clients, and runs what is wished for.
func run(ctx context.Context, w wishes) error {
	dir, err := os.MkdirTemp("", "odradek-conformance-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	s := &suite{dir: dir, only: w.only, keep: w.keep, out: os.Stdout,
		caseTime: caseTime, stamp: time.Now().UnixNano() % 1e9}
	if s.binary = w.binary; s.binary == "" {
		if s.binary, err = buildBinary(ctx, dir); err != nil {
			return err
		}
	}
	if w.long == migrationName {
		return migration.Run(ctx, migration.Options{Binary: s.binary, Only: w.only, Keep: w.keep,
			ClassPath: cmp.Or(w.classPath, os.Getenv(classPathVariable)), Rounds: w.rounds, Out: s.out})
	}
	if w.long == exactlyOnceName {
		return s.exactlyOnce(ctx, w)
	}
	if s.bootstrap = w.bootstrap; s.bootstrap == "" {
		if len(w.serve) > 0 {
			s.caseTime *= patienceTimes
			s.broker, err = startOther(ctx, w.serve, dir)
		} else {
			s.broker, err = startBroker(ctx, s.binary, dir)
		}
		if err != nil {
			return err
		}
		defer s.broker.kill()
		s.bootstrap = s.broker.address
	}
	if err := s.prepareClients(ctx); err != nil {
		return err
	}
	if s.java, err = s.prepareJava(ctx, w.classPath); err != nil {
		s.missing = append(s.missing, err.Error())
	}
	if s.consumerProtocol, err = s.serves(ctx, kmsg.ConsumerGroupHeartbeat); err != nil {
		return err
	}
	switch w.long {
	case realInputName:
		return s.realInput(ctx, w)
	case groupsManyName, groupsKillName:
		return s.longGroups(ctx, w)
	}
	return s.runCases(ctx, s.cases())
}

// runCases runs the cases that are wished for and sums up.
func (s *suite) runCases(ctx context.Context, cases []testCase) error {
	for _, c := range cases {
		if ctx.Err() != nil {
			return errors.New("interrupted")
		}
		s.do(ctx, c)
	}
	fmt.Fprintf(s.out, "%d passed, %d failed, %d skipped\n", s.passed, s.failed, s.skipped)
	for _, reason := range s.missing {
		fmt.Fprintf(s.out, "skipped: %s\n", reason)
	}
	if s.failed > 0 {
		return fmt.Errorf("%d cases failed", s.failed)
	}
	if s.passed == 0 {
		return fmt.Errorf("no case ran: check the pattern %q", s.only)
	}
	return nil
}

// excerpt shortens what a client printed, for a report.
func excerpt(text string) string {
	text = strings.TrimSpace(text)
	if lines := strings.Split(text, "\n"); len(lines) > 3 {
		text = strings.Join(lines[len(lines)-3:], " / ")
	}
	if len(text) > 300 {
		text = text[:300] + "..."
	}
	return text
}
