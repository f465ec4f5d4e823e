package main

import (
	"fmt"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/jepsen/oracle"
	"odradek/sim/model"
	"odradek/sim/model/frames"

	"github.com/spf13/cobra"
)

// judgeRun holds the flags and state of `oracle judge`.
type judgeRun struct {
	to         target
	scripts    bool
	seed       uint64
	count      int
	mismatches int
	// isOdradek is set if the broker is Odradek and not Apache Kafka.
	isOdradek bool
}

func judgeCommand() *cobra.Command {
	j := &judgeRun{}
	command := &cobra.Command{
		Use:   "judge [API or script...]",
		Short: "check a broker's responses against sim/model",
		Long: "Send seeded random requests, or scripted ones with --scripts, and check each response " +
			"against\nsim/model. Apache Kafka is the reference: a mismatch with Kafka is a bug in the " +
			"model.",
		RunE: func(command *cobra.Command, names []string) error { return j.run(command, names) },
	}
	j.to.flags(command)
	command.Flags().BoolVar(&j.scripts, "scripts", false, "run scripts instead of random requests")
	command.Flags().BoolVar(&j.isOdradek, "ours", false,
		"the broker is Odradek: allow the differences in jepsen/oracle/differences.txt")
	command.Flags().Uint64Var(&j.seed, "seed", 1, "seed for the random requests")
	command.Flags().IntVar(&j.count, "count", 1000, "number of random requests")
	return command
}

func (j *judgeRun) run(command *cobra.Command, names []string) error {
	newBroker := frames.Apache
	if j.isOdradek {
		newBroker = frames.Broker
	}
	broker, err := newBroker()
	if err != nil {
		return err
	}
	broker.Apache = true
	begin := time.Now()
	checker := model.NewChecker("", broker)
	transport := &frames.Transport{Transport: tcpTransport{j.to.bootstrap}, Check: checker,
		Now:  func() kafka.Instant { return kafka.Instant(time.Since(begin)) },
		Wall: func() kafka.Timestamp { return kafka.Timestamp(time.Now().UnixMilli()) },
		Wrong: func(err error) {
			j.mismatches++
			fmt.Fprintf(command.OutOrStdout(), "%v\n\n", err)
		}}
	if j.scripts {
		err = j.play(transport, names)
	} else {
		err = (&frames.Drawn{Transport: transport, Seed: j.seed, Tag: j.to.tag,
			APIs: apisNamed(names)}).Send(j.count)
	}
	if err == nil && j.mismatches > 0 {
		err = fmt.Errorf("%d responses do not match the model", j.mismatches)
	}
	return err
}

// play runs the named scripts, resetting the model for each.
func (j *judgeRun) play(transport *frames.Transport, names []string) error {
	return eachScript(names, func(script oracle.Script) error {
		_, err := frames.Play(script, j.to.tag, transport)
		return err
	})
}

func apisNamed(names []string) []wire.API {
	var found []wire.API
	for _, api := range wire.Table() {
		for _, name := range names {
			if strings.EqualFold(api.Name, name) {
				found = append(found, api)
			}
		}
	}
	return found
}
