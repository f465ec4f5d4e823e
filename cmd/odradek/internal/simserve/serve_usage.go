package simserve

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
)

const jobsMax = 64

// checkCombinations rejects the flags that would have no effect.
func (o *serveOptions) checkCombinations() error {
	given := o.flags.Changed
	hasCommand := len(o.command) > 0
	faultless := o.faults == "none" && !given("fault")
	switch {
	case given("seed") && given("seeds"):
		return errors.New("--seed and --seeds are mutually exclusive")
	case given("records") && given("records-file"):
		return errors.New("--records and --records-file are mutually exclusive")
	case given("keys") && given("records-file"):
		return errors.New("--keys applies to generated records; omit it or --records-file")
	case given("records-file") && given("input") && len(o.recordsFiles) != len(o.check.Inputs):
		return errors.New("give one --records-file for each --input, in the same order")
	case given("check") && (given("expect") || given("ordered")):
		return errors.New("--check replaces the built-in check; omit --expect and --ordered")
	case given("fault") && given("faults") && o.faults != "none":
		return errors.New("--fault replaces the random faults; omit --faults")
	case given("time") && faultless && hasCommand && !given("input"):
		return errors.New("--time limits the faults, and there are none; --timeout limits the command")
	}
	return cmp.Or(
		o.require(hasCommand, "a command after --", "input", "seeds", "instances", "app-log", "timeout",
			"setup", "junit"),
		o.require(given("input"), "--input", "output", "check", "expect", "ordered", "match", "records",
			"keys", "records-file", "transactions", "ignore-commits", "partitions", "settle"),
		o.require(given("output"), "--output", "expect", "ordered"),
		o.require(given("output") || given("check"),
			"--output or --check; to test only consumption and commits, use --check true", "input"),
		o.require(given("records-file"), "--records-file", o.formatFlags...),
		o.require(given("seeds"), "--seeds", "jobs"),
	)
}

// require rejects the named flags unless a requirement is met.
func (o *serveOptions) require(met bool, requirement string, names ...string) error {
	for _, name := range names {
		if !met && o.flags.Changed(name) {
			return fmt.Errorf("--%s requires %s", name, requirement)
		}
	}
	return nil
}

// checkValues rejects numbers that are out of range, and values that would select the default.
func (o *serveOptions) checkValues() (err error) {
	o.flags.Visit(func(f *pflag.Flag) {
		text := f.Value.String()
		list, repeated := f.Value.(pflag.SliceValue)
		if text == "" || (repeated && slices.Contains(list.GetSlice(), "")) {
			err = fmt.Errorf("--%s requires a value", f.Name)
		} else if f.Value.Type() == "duration" && (text == "0s" || text[0] == '-') {
			err = fmt.Errorf("--%s must be positive", f.Name)
		}
	})
	return cmp.Or(err,
		o.checkRange("nodes", o.nodes, 1, bridge.NodesMax),
		o.checkRange("port", o.port, 0, math.MaxUint16+1-o.nodes),
		o.checkRange("jobs", o.jobs, 1, jobsMax),
		o.checkRange("instances", o.instances, 1, apprun.InstancesMax),
		o.checkRange("records", o.check.Count, 1, apprun.InputRecordsMax),
		o.checkRange("keys", o.check.Keys, 1, apprun.InputRecordsMax),
		o.checkRange("partitions", o.check.Partitions, 1, bridge.PartitionsMax),
	)
}

func (o *serveOptions) checkRange(name string, value, low, high int) error {
	if o.flags.Changed(name) && (value < low || value > high) {
		return fmt.Errorf("--%s must be between %d and %d", name, low, high)
	}
	return nil
}

// commandLine returns the command line that runs one seed with the same options.
func (o *serveOptions) commandLine(seed uint64) string {
	words := []string{"odradek", "sim", "serve", "--seed", strconv.FormatUint(seed, 10)}
	o.flags.Visit(func(f *pflag.Flag) {
		list, repeated := f.Value.(pflag.SliceValue)
		switch {
		case f.Name == "seed" || f.Name == "seeds" || f.Name == "jobs":
		case repeated:
			for _, value := range list.GetSlice() {
				words = append(words, "--"+f.Name, value)
			}
		case f.Value.Type() != "bool":
			words = append(words, "--"+f.Name, f.Value.String())
		case f.Value.String() == "true":
			words = append(words, "--"+f.Name)
		}
	})
	if len(o.command) > 0 {
		words = append(words, "--")
	}
	return cli.Quote(append(words, o.command...)...)
}
