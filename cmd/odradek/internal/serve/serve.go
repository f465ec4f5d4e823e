package serve

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/gctune"
	"odradek/cmd/odradek/internal/textfile"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/diskio/providers"
)

// shownSettings are those that a newcomer may want; the help lists them, and
// --settings all others.
var shownSettings = []string{
	config.Listeners, config.AdvertisedListeners, config.LogDirs, config.NodeID, config.NumPartitions,
	config.AutoCreateTopicsEnable, config.FlushPolicy, config.Shards, "log.retention.hours",
	"log.retention.bytes", "log.segment.bytes", "message.max.bytes",
}

// Command returns `odradek serve`.
func Command(c *console.Console) *cobra.Command {
	var o serveOptions
	var file string
	var all bool
	var given []config.Entry
	command := &cobra.Command{
		Use:   "serve [--config FILE] [--SETTING VALUE ...]",
		Short: "Run a broker",
		Long: `Run a broker. Without any flag it listens on 127.0.0.1:9092 and keeps its data in
./odradek-data, which it makes if it is missing. Ctrl-C stops it cleanly.

Every setting is a flag under Kafka's name, a line of the properties file that --config
names, or an environment variable (num.partitions is ODRADEK_NUM_PARTITIONS, or
KAFKA_NUM_PARTITIONS as for Apache Kafka's image); a flag wins over the environment, the
environment over the file.

A node that others may join has a listener for them, as in the example. --join HOST:PORT names one
of its clients' listeners, and the new machine finds out the rest: it takes the next free node.id,
listens at its own address, copies the metadata, and votes in the quorum where that helps. Start it
with the same flag again.`,
		Example: cmdline.Examples(
			"odradek serve",
			"odradek serve --listeners PLAINTEXT://0.0.0.0:9092 --log.dirs /var/lib/odradek",
			"odradek serve --config server.properties --num.partitions 4",
			"odradek serve --metrics.listener 127.0.0.1:9308   # for Prometheus, at /metrics",
			"odradek serve --listeners PLAINTEXT://a:9092,CONTROLLER://a:9093   # others can join",
			"odradek serve --join a:9092                    # on another machine",
			"odradek serve --settings                       # every setting, its default and meaning",
		),
		Args: cmdline.Args(0, 0, "nothing"),
		RunE: func(command *cobra.Command, _ []string) error {
			if all {
				printSettings(c)
				return nil
			}
			sources, err := o.sources(c, file)
			if err != nil {
				return err
			}
			sources.Flags, sources.Providers = given, providers.New
			if o.join != "" {
				if sources, err = o.joinCluster(command.Context(), c, sources); err != nil {
					return err
				}
			}
			return serve(command.Context(), c, &o, sources)
		},
	}
	flags := command.Flags()
	flags.StringVar(&file, "config", "", "read settings from a properties `FILE`")
	flags.BoolVar(&all, "settings", false, "list every setting, then exit")
	flags.StringVar(&o.clusterID, "cluster-id", "",
		"the `ID` of the cluster, if the directory is new (default $CLUSTER_ID, or a new one)")
	flags.BoolVar(&o.container, "container", false,
		"start as in Apache Kafka's container image: its paths and what it logs")
	flags.StringVar(&o.join, "join", "", "join the cluster of the node at `HOST:PORT`")
	flags.StringSliceVar(&o.lost, "lost-voters", nil,
		"go on without these `NODES`, which are gone for good: see odradek cluster recover")
	for _, d := range config.Brokers() {
		addSetting(flags, &d, &given)
	}
	addListenerSettings(flags, c.Args, &given)
	command.SetFlagErrorFunc(serveFlagError)
	return command
}

// serveOptions are flags of serve that are no settings.
type serveOptions struct {
	clusterID string
	container bool
	join      string
	lost      []string
}

// sources are the places of settings, but for the flags. It also finds the cluster's id.
func (o *serveOptions) sources(c *console.Console, file string) (config.Sources, error) {
	if o.clusterID == "" {
		o.clusterID = c.Getenv("CLUSTER_ID")
	}
	if strings.Trim(o.clusterID, idCharacters) != "" {
		return config.Sources{}, clierr.Usagef("%q is no id of a cluster: write letters, digits, - and _, "+
			"as in %s", o.clusterID, "MkU3OEVBNTcwNTJENDM2Qg")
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
		text, _, err := textfile.Read(nil, file, textfile.ConfigBytesMax)
		if err != nil {
			return sources, err
		}
		sources.File = text
	}
	return sources, nil
}

// idCharacters are those of base64 for addresses, in which Kafka writes ids.
const idCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

// setting is a flag whose value goes to the list of what was given, in order.
type setting struct {
	name  string
	given *[]config.Entry
}

func (s setting) String() string { return "" }
func (s setting) Type() string   { return "string" }
func (s setting) Set(value string) error {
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

// addListenerSettings makes flags of the listener settings, provider settings and aliases that a
// command line names: no table can list them.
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

// serveFlagError suggests among all settings, shown or not.
func serveFlagError(command *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) {
		var names []string
		command.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
		given := unknown.GetSpecifiedName()
		if best, ok := config.Nearest(given, names); ok {
			return clierr.Usagef("there is no setting --%s; did you mean --%s?", given, best)
		}
		return clierr.Usagef("there is no setting --%s; `odradek serve --settings` lists all", given)
	}
	return cmdline.FlagError(command, err)
}

func environment(c *console.Console) []string {
	var found []string
	for _, d := range config.Brokers() {
		name := config.EnvironmentPrefix + strings.ToUpper(strings.ReplaceAll(d.Name, ".", "_"))
		if value := c.Getenv(name); value != "" {
			found = append(found, name+"="+value)
		}
	}
	for _, pair := range os.Environ() {
		name, _, _ := strings.Cut(pair, "=")
		known := slices.Contains(connection.ClientVariables, name)
		for _, f := range found {
			known = known || strings.HasPrefix(f, name+"=")
		}
		ours := strings.HasPrefix(name, config.EnvironmentPrefix)
		if ours && !known || strings.HasPrefix(name, config.KafkaEnvironmentPrefix) ||
			slices.Contains(javaOptionVariables, name) {
			found = append(found, pair) // refused or passed over, with what to write instead
		}
	}
	return found
}

func printSettings(c *console.Console) {
	for _, d := range config.Brokers() {
		value := d.Default
		if d.Unset {
			value = "(not set)"
		}
		fmt.Fprintf(c.Out, "%s = %s\n    %s\n", d.Name, value, d.Doc)
	}
}

// serve runs a broker until the context ends or it gives up.
func serve(ctx context.Context, c *console.Console, o *serveOptions, sources config.Sources) (err error) {
	static, warnings, err := config.Load(sources)
	if err != nil {
		for _, w := range warnings {
			fmt.Fprintf(c.Err, "odradek: note: %s\n", w)
		}
		return settingsFault(err)
	}
	log := openNodeLog(c, config.StaticLayers(static))
	defer func() { err = log.close(err) }()
	for _, w := range warnings {
		log.Log(env.LevelWarn, "note: "+w)
	}
	node, err := config.StaticLayers(static).Node()
	if err != nil {
		return clierr.Usagef("%v", err)
	}
	if o.join != "" && node.Cluster == nil {
		return clierr.Usagef("a node that joins needs a listener for the others: add CONTROLLER://host:port to "+
			"%s, and name it in %s", config.Listeners, config.ControllerListenerNames)
	}
	static, node = o.singleVoter(log.Log, static, node)
	if node.Shards == 0 {
		// Not NumCPU: a container may use less than the machine has, and Go knows its quota.
		node.Shards = runtime.GOMAXPROCS(0)
	}
	// Little lives on the Go heap: buffers are outside of it. A collection is
	// rare with a heap this small, whatever it may grow to.
	gctune.SetGCPercent(400)
	return runNode(ctx, c, log, o, withMachineHost(ctx, static, node), node)
}
