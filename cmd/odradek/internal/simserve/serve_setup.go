package simserve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/controller"
	"odradek/core/base/units"
	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
)

const defaultPort = 9092

// serveSetup is the validated and parsed form of the options. All seeds share it.
type serveSetup struct {
	*serveOptions
	first, last uint64
	// config lacks what differs between the seeds.
	config     apprun.Config
	newTopics  []topic
	apiAddress netip.AddrPort
	plan       *apprun.PipelinePlan // nil without --input
}

type topic struct {
	name       string
	partitions int
}

// resolve validates the options, and applies their defaults.
func (o *serveOptions) resolve(ctx context.Context, c *cli.Console) (*serveSetup, error) {
	s := &serveSetup{serveOptions: o}
	steps := []func() error{
		o.checkValues, o.checkCombinations, s.parseSeeds, s.parseCluster, s.parseTopics,
		func() error { return s.parsePlan(ctx, c) },
		s.parseSchemas, s.parseFaults, s.checkFiles,
	}
	for _, step := range steps {
		err := step()
		if errors.Is(err, cli.ErrInterrupted) {
			return nil, err
		}
		if err != nil {
			return nil, cli.Usagef("%s", clierr.Format(err))
		}
	}
	return s, nil
}

func (s *serveSetup) parseSeeds() (err error) {
	s.first, s.last = s.seed, s.seed
	if s.seeds != "" {
		s.first, s.last, err = cli.ParseRange("seeds", s.seeds)
	}
	return err
}

func (s *serveSetup) parseCluster() (err error) {
	switch {
	case s.check.Inputs != nil:
		s.instances = cmp.Or(s.instances, 2)
	case len(s.command) > 0:
		s.instances = cmp.Or(s.instances, 1)
	case !s.flags.Changed("port"):
		s.port = defaultPort
	}
	if s.apiAddress, err = ParseAddress(cmp.Or(s.api, ":0")); err != nil {
		return fmt.Errorf("--api: %w", err)
	}
	apiPort := int(s.apiAddress.Port())
	if s.jobs > 1 && (s.port != 0 || apiPort != 0) {
		return errors.New("seeds that run at once cannot share a port; omit --jobs, or --port and --api")
	}
	if s.port != 0 && apiPort >= s.port && apiPort < s.port+s.nodes {
		return fmt.Errorf("--api: port %d belongs to a broker", apiPort)
	}
	s.config.Cluster = bridge.Config{Nodes: s.nodes, Record: s.html != ""}
	pairs, err := cli.ParsePairs(s.settings)
	if err != nil {
		return errors.New("--set: expected NAME=VALUE, for example num.partitions=4")
	}
	for _, pair := range pairs {
		value, err := units.ConfigValue(pair[0], pair[1])
		if err != nil {
			return fmt.Errorf("--set: %w", err)
		}
		s.config.Cluster.Settings = append(s.config.Cluster.Settings, pair[0]+"="+value)
	}
	if err := bridge.CheckSettings(s.config.Cluster); err != nil {
		return fmt.Errorf("--set: %w", err)
	}
	return nil
}

func (s *serveSetup) parseTopics() error {
	for _, text := range s.topics {
		name, count, hasCount := strings.Cut(text, ":")
		t := topic{name, apprun.DefaultPartitions}
		if hasCount {
			t.partitions, _ = strconv.Atoi(count) // the result of an error is out of range
		}
		if err := checkTopicName("topic", name); err != nil {
			return err
		}
		switch {
		case t.partitions < 1 || t.partitions > bridge.PartitionsMax:
			return fmt.Errorf("--topic %.300q: expected NAME or NAME:N, with 1 to %d partitions", text,
				bridge.PartitionsMax)
		case slices.ContainsFunc(s.newTopics, func(other topic) bool { return other.name == name }):
			return fmt.Errorf("--topic %s is given twice", name)
		case s.isChecked(name) && s.flags.Changed("partitions"):
			return fmt.Errorf("--topic and --partitions both apply to %s; omit one of them", name)
		}
		s.newTopics = append(s.newTopics, t)
	}
	return nil
}

func (s *serveSetup) isChecked(topic string) bool {
	return slices.Contains(s.check.Topics(), topic)
}

func checkTopicName(flag, name string) error {
	if problem := controller.CheckTopicName(name); problem != "" {
		return fmt.Errorf("--%s: %.500s", flag, problem)
	}
	return nil
}

func (s *serveSetup) parseFaults() error {
	classes, err := apprun.ParseFaultClasses(s.faults)
	if err != nil {
		return fmt.Errorf("--faults: %w", err)
	}
	if s.instances == 0 && s.faults != "all" && classes&apprun.AppFaults != 0 {
		return errors.New("--faults app requires a command after --")
	}
	s.config.Faults.Classes = classes
	for _, text := range s.script {
		f, err := apprun.ParseFault(text)
		if err != nil {
			return fmt.Errorf("--fault: %w", err)
		}
		if err := s.checkFault(f); err != nil {
			return fmt.Errorf("--fault %q: %w", text, err)
		}
		s.config.Faults.Script = append(s.config.Faults.Script, f)
	}
	return nil
}

// checkFault rejects a scripted fault that cannot take effect with these options.
func (s *serveSetup) checkFault(f apprun.Fault) error {
	brokers := append(numbered(apprun.AnyBroker, s.nodes), apprun.AnyBroker, apprun.Controller)
	clients := append(numbered(appName, s.instances), apprun.AnyApp, apprun.ClientName)
	isBroker := slices.Contains(brokers, f.Target) || strings.HasPrefix(f.Target, "leader:")
	isExternal := !isBroker && (s.instances == 0 || f.Target == apprun.ClientName)
	haltsInstance := !isBroker && apprun.NeedsInstance(f.Kind)
	switch {
	case !isBroker && !slices.Contains(clients, f.Target):
		return fmt.Errorf("unknown target; use %s or leader:TOPIC-PARTITION",
			strings.Join(slices.Concat(brokers, clients), ", "))
	case isExternal && haltsInstance:
		return fmt.Errorf("%s applies only to a broker or to a command after --", f.Kind)
	case isBroker && f.Kind == apprun.Isolate && s.nodes == 1:
		return errors.New("the only broker has no peers; isolate a client instead")
	case haltsInstance && s.instances == 1 && f.For == 0 && s.time == 0 && s.timeout == 0:
		return errors.New(`the command would never continue; add "for DURATION", or --time`)
	case s.time > 0 && f.In >= s.time:
		return fmt.Errorf("the faults end after %v; raise --time", s.time)
	}
	return nil
}

// numbered returns the names of count machines.
func numbered(prefix string, count int) (names []string) {
	for number := 1; number <= count; number++ {
		names = append(names, fmt.Sprint(prefix, "-", number))
	}
	return names
}

// checkFiles checks that the output files are writable and distinct. It leaves them as they were.
func (s *serveSetup) checkFiles() error {
	outputs := []cli.OutputFile{
		{Flag: "--html", Path: s.html},
		{Flag: "--junit", Path: s.junit},
		{Flag: "--history", Path: cli.OutputForSeed(s.history, s.first)},
	}
	if s.appLog != "-" {
		outputs = append(outputs, cli.OutputFile{Flag: "--app-log", Path: s.appLog})
	}
	inputs := s.registry.inputFiles()
	for _, path := range s.recordsFiles {
		inputs = append(inputs, cli.OutputFile{Flag: "--records-file", Path: path})
	}
	return cli.CheckOutputs(inputs, outputs...)
}
