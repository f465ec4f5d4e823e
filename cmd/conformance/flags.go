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

	"odradek/cmd/conformance/internal/cases/exactlyonce"
	"odradek/cmd/conformance/internal/cases/groups"
	"odradek/cmd/conformance/internal/cases/realinput"
	"odradek/cmd/conformance/internal/cases/schemas"
	"odradek/cmd/conformance/internal/java"
)

const migrationName = "migration"

// options holds the parsed flags.
type options struct {
	bootstrap  string
	binary     string
	serve      []string
	only       *regexp.Regexp
	kafka      bool
	classPath  string
	keep       string
	long       string
	bytes      realinput.ByteCount
	json       bool
	kills      int
	rounds     int
	partitions int
	duration   time.Duration
	// atLeastOnce, if set, names the application that runs without transactions.
	atLeastOnce string
}

// parseFlags parses the command line, and prints any error to errs.
func parseFlags(arguments []string, errs io.Writer) (options, error) {
	o := options{bytes: 1 << 30}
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
	flags.StringVar(&o.classPath, "kafka-classpath", "", "`CLASSPATH` of Kafka's Java tools, such "+
		"as its libs/*\n(default $"+
		java.ClassPathVariable+"; without it, their cases are skipped)")
	flags.StringVar(&o.keep, "keep", "",
		"keep the output of group members, and the data and logs of -long "+exactlyonce.Name+
			"\nand "+migrationName+", in this `DIR`")
	flags.StringVar(&o.long, "long", "", "run this long `CHECK` instead of the cases:\n"+
		realinput.Name+": transfer a text file between all clients with every codec;\n"+
		groups.ManyName+": time a group of 1,000 members, and 10,000 groups;\n"+
		groups.KillName+": kill the broker repeatedly while groups consume;\n"+
		schemas.KillName+": kill schema registry instances repeatedly while clients register;\n"+
		migrationName+": replace the nodes of a Kafka cluster under load, and put them back;\n"+
		exactlyonce.Name+": kill Kafka Connect, Kafka Streams and three nodes repeatedly")
	flags.DurationVar(&o.duration, "time", 30*time.Minute, "with -long "+exactlyonce.Name+
		": `DURATION` of the kill phase")
	flags.StringVar(&o.atLeastOnce, "at-least-once", "", "with -long "+exactlyonce.Name+
		": run this `APPLICATION`, "+exactlyonce.ConnectName+" or "+exactlyonce.StreamsName+
		",\nwithout transactions, to see the check fail")
	flags.IntVar(&o.kills, "kills", 200,
		"with -long "+groups.KillName+" or "+schemas.KillName+": `NUMBER` of kills")
	flags.IntVar(&o.rounds, "rounds", 20, "with -long "+migrationName+": `NUMBER` of kill rounds")
	flags.Var(&o.bytes, "bytes", "with -long "+realinput.Name+": file `SIZE`, such as 64MiB")
	flags.BoolVar(&o.json, "json", false, "with -long "+realinput.Name+
		": print results as JSON lines, and progress on stderr")
	flags.IntVar(&o.partitions, "partitions", 10_000, "with -long "+groups.ManyName+
		": `NUMBER` of partitions for the large group")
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
	long := []string{realinput.Name, groups.ManyName, groups.KillName, exactlyonce.Name, migrationName,
		schemas.KillName}
	switch {
	case len(o.serve) > 0 && o.bootstrap != "":
		return errors.New("-serve and -bootstrap are mutually exclusive")
	case o.long != "" && !slices.Contains(long, o.long):
		return fmt.Errorf("-long: unknown check %q; valid checks: %s", o.long, strings.Join(long, ", "))
	case o.long != "" && o.kafka:
		return errors.New("-kafka and -long are mutually exclusive")
	case o.partitions < 2 || o.kills < 1:
		return errors.New("-partitions must be at least 2, and -kills at least 1")
	case o.long != realinput.Name && o.json:
		return fmt.Errorf("-json requires -long %s", realinput.Name)
	case (o.long == exactlyonce.Name || o.long == migrationName) &&
		(len(o.serve) > 0 || o.bootstrap != ""):
		return fmt.Errorf("-long %s starts its own nodes: omit -serve and -bootstrap", o.long)
	case o.rounds < 1:
		return errors.New("-rounds must be at least 1")
	case o.duration <= 0:
		return errors.New("-time must be positive, such as 30m")
	case o.long != exactlyonce.Name && o.atLeastOnce != "":
		return fmt.Errorf("-at-least-once requires -long %s", exactlyonce.Name)
	case !slices.Contains([]string{"", exactlyonce.ConnectName, exactlyonce.StreamsName},
		o.atLeastOnce):
		return fmt.Errorf("-at-least-once must be %s or %s", exactlyonce.ConnectName,
			exactlyonce.StreamsName)
	}
	return nil
}
