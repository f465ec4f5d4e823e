package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/dev/conformance/internal/cases"
	"odradek/dev/conformance/internal/tools"
)

// options holds the parsed flags.
type options struct {
	bootstrap string
	binary    string
	serve     []string
	only      *regexp.Regexp
	kafka     bool
	keep      string
	long      string
	cases.LongOptions
}

// parseFlags parses the command line, and prints any error to errs.
func parseFlags(arguments []string, errs io.Writer) (options, error) {
	var o options
	flags := flag.NewFlagSet("conformance", flag.ContinueOnError)
	flags.SetOutput(errs)
	flags.StringVar(&o.bootstrap, "bootstrap", "", "`HOST:PORT` of a running broker (default: build "+
		"and start one)")
	serve := flags.String("serve", "", "start the broker with this `COMMAND`, in which {address} or "+
		"{port}\nand {dir} (the log directory) are substituted")
	flags.StringVar(&o.binary, "binary", "", "`PATH` of the odradek binary (default: build it)")
	only := flags.String("run", "", "run the cases whose names match this `REGEXP`")
	flags.BoolVar(&o.kafka, "kafka", false,
		"run only the cases that need Apache Kafka's jars, and fail if one is skipped")
	flags.StringVar(&o.ClassPath, "kafka-classpath", "", "`CLASSPATH` of Kafka's Java tools, such "+
		"as its libs/*\n(default $"+
		tools.ClassPathVariable+"; without it, their cases are skipped)")
	flags.StringVar(&o.keep, "keep", "",
		"keep the output of group members, and the data and logs of -long "+cases.ExactlyOnce+
			"\nand "+cases.Migration+", in this `DIR`")
	flags.StringVar(&o.long, "long", "", "run this long `CHECK` instead of the cases:\n"+
		cases.Migration+": replace the nodes of a Kafka cluster under load, and put them back;\n"+
		cases.ExactlyOnce+": kill Kafka Connect, Kafka Streams and three nodes repeatedly")
	flags.DurationVar(&o.Duration, "time", 30*time.Minute, "with -long "+cases.ExactlyOnce+
		": least `DURATION` of the kill phase")
	flags.StringVar(&o.AtLeastOnce, "at-least-once", "", "with -long "+cases.ExactlyOnce+
		": run this `APPLICATION`, "+cases.ConnectName+" or "+cases.StreamsName+
		",\nwithout transactions, to see the check fail")
	flags.IntVar(&o.Rounds, "rounds", 20, "with -long "+cases.Migration+": `NUMBER` of kill rounds")
	if err := flags.Parse(arguments); err != nil {
		return o, err // already printed
	}
	o.serve = strings.Fields(*serve)
	err := o.validate()
	if flags.NArg() > 0 {
		err = fmt.Errorf("conformance takes no arguments, got %q", flags.Arg(0))
	}
	if err == nil {
		if o.only, err = regexp.Compile(*only); err != nil {
			err = fmt.Errorf("-run: %w", err)
		}
	}
	if err != nil {
		fmt.Fprintln(errs, err)
	}
	return o, err
}

// validate rejects invalid values and incompatible flags.
func (o options) validate() error {
	switch {
	case len(o.serve) > 0 && o.bootstrap != "":
		return errors.New("-serve and -bootstrap are mutually exclusive")
	case o.long != "" && !slices.Contains(cases.LongChecks, o.long):
		return fmt.Errorf("-long: unknown check %q; valid checks: %s", o.long,
			strings.Join(cases.LongChecks, ", "))
	case o.long != "" && o.kafka:
		return errors.New("-kafka and -long are mutually exclusive")
	case o.long != "" && (len(o.serve) > 0 || o.bootstrap != ""):
		return fmt.Errorf("-long %s starts its own nodes: omit -serve and -bootstrap", o.long)
	case o.Rounds < 1:
		return errors.New("-rounds must be at least 1")
	case o.Duration <= 0:
		return errors.New("-time must be positive, such as 30m")
	case o.long != cases.ExactlyOnce && o.AtLeastOnce != "":
		return fmt.Errorf("-at-least-once requires -long %s", cases.ExactlyOnce)
	case !slices.Contains([]string{"", cases.ConnectName, cases.StreamsName}, o.AtLeastOnce):
		return fmt.Errorf("-at-least-once must be %s or %s", cases.ConnectName, cases.StreamsName)
	}
	return nil
}
