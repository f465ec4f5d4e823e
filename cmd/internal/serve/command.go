package serve

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/client/clientconfig"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/core/metadata/config"
)

// shownSettings appear in the help. --settings lists all settings.
var shownSettings = []string{
	config.Listeners, config.AdvertisedListeners, config.LogDirs, config.NodeID, config.NumPartitions,
	config.AutoCreateTopicsEnable, config.FlushPolicy, config.Shards, "log.retention.hours",
	"log.retention.bytes", "log.segment.bytes", "message.max.bytes", config.RemoteStorageURL,
}

// Command returns `odradek serve`. embed adds the flags of the servers that run beside the node.
func Command(c *cli.Console, embed func(*pflag.FlagSet) Servers) *cobra.Command {
	var o options
	var file string
	var all bool
	var given []config.Entry
	command := &cobra.Command{
		Use:   "serve [--config FILE] [--SETTING VALUE ...]",
		Short: "Run a broker",
		Long: `Run a broker. By default it listens on 127.0.0.1:9092 and stores its data in
./odradek-data, which is created if necessary. Ctrl-C or SIGTERM shuts it down cleanly.

Settings have Kafka's names. Pass each as a flag, as an environment variable (num.partitions is
ODRADEK_NUM_PARTITIONS, or KAFKA_NUM_PARTITIONS as in Apache Kafka's image), or in the --config
file. Flags override the environment, which overrides the file. Do not pass a password as a flag,
because all local users can see it.

To form a cluster, give the first node a CONTROLLER listener, and start the others with --join and
the address of its client listener. A joining node takes the next free node.id, listens on its own
address and replicates the metadata. Joined nodes become voters of the controller quorum when that
results in an odd number of voters, up to five. Pass --join again when you restart a node. A node
joins with the security protocol and credentials of its own controller listener, so the listener at
the --join address must accept them.`,
		Example: cli.Examples(
			"odradek serve",
			"odradek serve --console 127.0.0.1:8080         # with the web console",
			"odradek serve --registry 127.0.0.1:8081        # with the schema registry",
			"odradek serve --listeners PLAINTEXT://0.0.0.0:9092 --log.dirs /var/lib/odradek",
			"odradek serve --config server.properties --num.partitions 4",
			"odradek serve --metrics.listener 127.0.0.1:9308   # for Prometheus, at /metrics",
			"odradek serve --listeners PLAINTEXT://a:9092,CONTROLLER://a:9093   # others can join",
			"odradek serve --join a:9092                    # on another machine",
			"odradek serve --settings                       # every setting, its default and meaning",
		),
		Args: cli.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error {
			if all {
				printSettings(c)
				return nil
			}
			sources, err := o.sources(c, file)
			if err != nil {
				return err
			}
			sources.Flags = given
			return profiled(c, o.profileDir, func() error {
				return run(command.Context(), c, &o, sources)
			})
		},
	}
	flags := command.Flags()
	flags.StringVar(&file, "config", "", "read settings from a properties `FILE`")
	flags.BoolVar(&all, "settings", false, "list every setting, then exit")
	flags.StringVar(&o.clusterID, "cluster-id", "",
		"cluster `ID` for a new log directory (default $CLUSTER_ID, or \"random\")")
	flags.BoolVar(&o.container, "container", false,
		"use the paths and readiness messages of Apache Kafka's container image")
	flags.StringVar(&o.join, "join", "", "join the cluster of the node at `HOST:PORT`")
	flags.StringSliceVar(&o.lost, "lost-voters", nil,
		"remove these permanently lost `NODES` from the quorum; see odradek cluster recover")
	flags.StringVar(&o.profileDir, "profile", "",
		"write pprof CPU and heap profiles to `DIR` on SIGUSR1 and at shutdown")
	o.servers = embed(flags)
	for _, d := range config.Brokers() {
		addSetting(flags, &d, &given)
	}
	addListenerSettings(flags, c.Args, &given)
	command.SetFlagErrorFunc(flagError)
	return command
}

// options are the flags that are not broker settings.
type options struct {
	clusterID  string
	container  bool
	join       string
	lost       []string
	profileDir string
	servers    Servers
}

// Sources returns the settings that `odradek serve` reads for these --config and --container flags.
func Sources(c *cli.Console, file string, container bool) (config.Sources, error) {
	return (&options{container: container}).sources(c, file)
}

// sources reads the environment and the properties file, and applies $CLUSTER_ID.
func (o *options) sources(c *cli.Console, file string) (config.Sources, error) {
	if o.clusterID == "" {
		o.clusterID = c.Getenv("CLUSTER_ID")
	}
	variables, err := resolveSecrets(environment(c), containerSecrets)
	if err != nil {
		return config.Sources{}, err
	}
	if o.container && file == "" {
		return containerSources(variables, containerConfig)
	}
	sources := config.Sources{Environment: variables, FileName: file, JAAS: readJAASFile(variables)}
	if file != "" {
		text, _, err := cli.ReadText(nil, file, cli.ConfigBytesMax)
		if err != nil {
			return sources, err
		}
		sources.File = text
	}
	return sources, nil
}

// setting is a flag that appends its value to a list, preserving command-line order.
type setting struct {
	name  string
	given *[]config.Entry
}

func (s setting) String() string { return "" }
func (s setting) Type() string   { return "string" }
func (s setting) Set(value string) error {
	value, err := units.ConfigValue(s.name, value)
	if err != nil {
		return cli.Usagef("--%v", err)
	}
	*s.given = append(*s.given, config.Entry{Name: s.name, Value: value})
	return nil
}

func addSetting(flags *pflag.FlagSet, d *config.Definition, given *[]config.Entry) {
	doc, _, _ := strings.Cut(d.Doc, ". ")
	doc = strings.TrimSuffix(doc, ".")
	if d.Default != "" && !d.Unset {
		doc += " (default " + d.Default + ")"
	}
	flag := flags.VarPF(setting{d.Name, given}, d.Name, "", doc)
	flag.Hidden = true
	for _, name := range shownSettings {
		flag.Hidden = flag.Hidden && name != d.Name
	}
}

// addListenerSettings defines a flag for each per-listener setting, provider setting or alias that
// appears in args. These flags cannot be registered in advance, because their names are not known.
func addListenerSettings(flags *pflag.FlagSet, args []string, given *[]config.Entry) {
	for _, arg := range args {
		name, _, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		d, known := config.Broker(name)
		if strings.HasPrefix(arg, "--"+config.Providers+".") || config.IsAlias(name) {
			d, known = &config.Definition{Name: name}, true
		}
		if known && flags.Lookup(name) == nil {
			addSetting(flags, d, given)
		}
	}
}

// flagError handles a flag parsing error. For an unknown flag, it suggests the most similar name,
// even that of a flag hidden from the help.
func flagError(command *cobra.Command, err error) error {
	if usage, ok := errors.AsType[*cli.UsageError](err); ok {
		return usage
	}
	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) {
		var names []string
		command.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
		given := unknown.GetSpecifiedName()
		if command.Flags().Lookup("console-"+given) != nil {
			return cli.Usagef("unknown setting --%[1]s; did you mean --console-%[1]s?", given)
		}
		if best, ok := config.Nearest(given, names); ok {
			return cli.Usagef("unknown setting --%s; did you mean --%s?", given, best)
		}
		return cli.Usagef("unknown setting --%s; `%s --settings` lists all settings",
			given, command.CommandPath())
	}
	return cli.FlagError(command, err)
}

// environment returns the variables that may configure the node, as NAME=value.
func environment(c *cli.Console) []string {
	var found []string
	for _, d := range config.Brokers() {
		name := config.EnvironmentPrefix + strings.ToUpper(strings.ReplaceAll(d.Name, ".", "_"))
		if value := c.Getenv(name); value != "" {
			found = append(found, name+"="+value)
		}
	}
	for _, pair := range os.Environ() {
		name, _, _ := strings.Cut(pair, "=")
		known := slices.Contains(cli.ClientVariables, name)
		for _, f := range found {
			known = known || strings.HasPrefix(f, name+"=")
		}
		ours := strings.HasPrefix(name, config.EnvironmentPrefix)
		if ours && !known || strings.HasPrefix(name, config.KafkaEnvironmentPrefix) ||
			slices.Contains(clientconfig.JavaOptionVariables, name) {
			found = append(found, pair) // if the name is unknown, config.Load reports it
		}
	}
	return found
}

func printSettings(c *cli.Console) {
	for _, d := range config.Brokers() {
		value := d.Default
		if d.Unset {
			value = "(not set)"
		}
		fmt.Fprintf(c.Out, "%s = %s\n    %s\n", d.Name, value, d.Doc)
	}
}
