package jepsen

import (
	"cmp"
	"crypto/rand"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/kafka"
	"odradek/jepsen/history"
)

const (
	recordRateMax       = 100_000
	recordProducersMax  = 32
	recordPartitionsMax = 100
)

const recordHelp = `Produce to a new topic of any Kafka-compatible cluster, and consume it,
while you inject faults. After --time or Ctrl-C, wait for the cluster, read the whole topic, and
check the history as "odradek jepsen check" does. A second Ctrl-C exits at once, and leaves a file
that cannot pass.

Each record is sent once. No other topic is written or read. The topic is deleted if the history
passes, and kept otherwise. Its retention is unlimited, and its other configs are the cluster's
defaults unless you set them. --rate is an upper limit: records are not queued while a partition is
unavailable.

Each line on stdin is recorded as a fault, such as "kill broker 2". The line "heal" ends the latest
fault. With --notes, the lines come from a file instead, to which any script can append. An empty
line shows the progress. Leader changes are noted automatically.

The exit status is 0 for a pass, 1 for a violation or an error, 2 for a usage error, and 3 if the
history is undecided, as when the cluster does not return. Lost records are a violation even with
--acks 1, where Kafka allows them.`

// recordOptions are the flags of jepsen record.
type recordOptions struct {
	recorderConfig
	console        *cli.Console
	connector      *connection.Connector
	settings       selection.Settings
	time           time.Duration
	history, notes string
	keep           bool
	asJSON         *bool
}

func recordCommand(c *cli.Console) *cobra.Command {
	o := &recordOptions{console: c}
	command := &cobra.Command{
		Use:   "record [flags]",
		Short: "Record and check a history of any cluster while you inject faults",
		Long:  recordHelp,
		Example: cli.Examples(
			"odradek jepsen record -b localhost:9092 --history run.jsonl   # until Ctrl-C",
			"odradek jepsen record --profile staging --time 10m --notes faults.txt",
			"odradek jepsen record --acks 1 --rate 1000 -c unclean.leader.election.enable=true",
		),
		Args: cli.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error {
			if err := o.validate(command.Flags()); err != nil {
				return err
			}
			if err := o.checkFiles(command.Flags()); err != nil {
				return err
			}
			return o.run(command.Context())
		},
	}
	o.connector = connection.Register(c, command)
	flags := command.Flags()
	flags.StringVar(&o.history, "history", "",
		"write the history to this `FILE` (default TOPIC.jsonl)")
	flags.DurationVar(&o.time, "time", 0, "stop after this `TIME` (default: at Ctrl-C)")
	flags.IntVar(&o.Rate, "rate", 100, "send up to `N` records per second in total")
	flags.StringVar((*string)(&o.Acks), "acks", "all", "the producers' `ACKS`: all or 1")
	flags.IntVar(&o.Producers, "producers", 2, "run `N` producers")
	flags.StringVar(&o.Topic, "topic", "",
		"create this `TOPIC`, which must not exist (default odradek-jepsen-RANDOM)")
	flags.Int32VarP(&o.Partitions, "partitions", "p", 3, "create `N` partitions")
	flags.Int16VarP(&o.Replicas, "replicas", "r", 0,
		"replication factor `N` (default 3, or the number of brokers if that is lower)")
	flags.StringArrayVarP(&o.settings.Set, "config", "c", nil,
		"set the topic config `NAME=VALUE`; may be repeated")
	flags.StringVar(&o.notes, "notes", "", "record the lines appended to this `FILE` as faults")
	flags.DurationVar(&o.FinalWait, "final-wait", 2*time.Minute,
		"retry the final reads for this `TIME`")
	flags.BoolVar(&o.keep, "keep", false, "keep the topic even if the history passes")
	o.asJSON = cli.JSONFlag(command)
	return command
}

// validate checks the flags, and applies their defaults.
func (o *recordOptions) validate(flags *pflag.FlagSet) (err error) {
	o.Connect = o.connector.NewClient
	o.Timeout = o.connector.Timeout
	o.Topic = cmp.Or(o.Topic, "odradek-jepsen-"+strings.ToLower(rand.Text()[:8]))
	o.history = cmp.Or(o.history, o.Topic+".jsonl")
	if o.Acks == "-1" {
		o.Acks = history.AcksAll
	}
	switch {
	case o.Acks != history.AcksAll && o.Acks != history.AcksLeader:
		return cli.Usagef("--acks must be all or 1, because the check needs acknowledgements")
	case o.Rate < 1 || o.Rate > recordRateMax:
		return cli.Usagef("--rate must be between 1 and %d", recordRateMax)
	case o.Producers < 1 || o.Producers > recordProducersMax:
		return cli.Usagef("--producers must be between 1 and %d", recordProducersMax)
	case o.Partitions < 1 || o.Partitions > recordPartitionsMax:
		return cli.Usagef("--partitions must be between 1 and %d", recordPartitionsMax)
	case flags.Changed("replicas") && o.Replicas < 1:
		return cli.Usagef("--replicas must be at least 1")
	case (flags.Changed("time") && o.time <= 0) || o.FinalWait <= 0 || o.Timeout <= 0:
		return cli.Usagef("--time, --final-wait and --timeout must be positive")
	case strings.HasPrefix(o.Topic, "_"):
		return cli.Usagef("--topic must not start with _, like %s and other internal topics",
			kafka.ConsumerOffsetsTopic)
	}
	o.Configs, err = o.settings.Values()
	return err
}

func (o *recordOptions) checkFiles(flags *pflag.FlagSet) error {
	if info, err := os.Stat(o.history); err == nil && !info.Mode().IsRegular() {
		return cli.Usagef("--history must be a regular file, because the check reads it")
	}
	var inputs []cli.OutputFile
	for _, name := range []string{"notes", "command-config", "password-file", "keytab", "tls-ca",
		"tls-cert", "tls-key"} {
		path := flags.Lookup(name).Value.String()
		inputs = append(inputs, cli.OutputFile{Flag: "--" + name, Path: path})
	}
	return cli.CheckOutputs(inputs, cli.OutputFile{Flag: "--history", Path: o.history})
}
