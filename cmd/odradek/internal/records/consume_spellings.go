package records

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
)

// consumeSpellings holds the flags of kafka-console-consumer.sh and rpk that are more than aliases.
type consumeSpellings struct {
	fromBeginning bool
	isolation     string
	properties    toolProperties
}

func (o *consume) registerSpellings(command *cobra.Command) {
	flags := command.Flags()
	toolTopic(command, &o.topic, "the topic to read")
	flags.Int64Var(&o.recordsMax, "num", -1, "like --max, but 0 means no limit")
	flags.Lookup("num").Hidden = true
	o.properties.Register(flags, "formatter-property")
	flags.BoolVar(&o.fromBeginning, "from-beginning", false, "same as --offset earliest")
	flags.StringVar(&o.isolation, "isolation-level", "",
		"the `LEVEL` read_uncommitted includes aborted and open transactions")
	// Without this flag, the unrelated --timeout would be suggested.
	flags.String("timeout-ms", "", "not supported")
	flags.Lookup("timeout-ms").Hidden = true
}

// applyConsumerConfig takes defaults from the properties file, as kafka-console-consumer.sh does.
// It does not apply to `consume --command-config`: borrowing an application's credentials must not
// move the offsets of its group.
func (o *consume) applyConsumerConfig(command *cobra.Command) error {
	flags := command.Flags()
	hasOffset := flags.Changed("offset") || o.fromBeginning
	if o.Console.KafkaTool && !hasOffset {
		o.offset = "latest"
	}
	kafkaSpelling := o.Console.KafkaTool || slices.ContainsFunc(o.Console.Args,
		func(arg string) bool { return strings.HasPrefix(arg, "--consumer.config") })
	if !kafkaSpelling || !flags.Changed("command-config") {
		return nil
	}
	if _, err := o.Load(command.Context()); err != nil {
		return err
	}
	if !flags.Changed("group") && !flags.Changed("partition") {
		o.group = o.File["group.id"]
	}
	if !flags.Changed("committed") {
		o.isolation = cmp.Or(o.isolation, o.File["isolation.level"])
	}
	switch reset := o.File["auto.offset.reset"]; {
	case hasOffset || reset == "":
	case reset == "earliest" || reset == "latest":
		o.offset = reset
	default:
		return cli.Usagef("auto.offset.reset=%s is not supported; pass --offset", reset)
	}
	return nil
}

// applySpellings translates the flags to the command's own options.
func (o *consume) applySpellings(flags *pflag.FlagSet) error {
	switch isolation := strings.ToLower(o.isolation); {
	case flags.Changed("timeout-ms"):
		return cli.Usagef("--timeout-ms is not supported; --until-end exits after the last record")
	case o.fromBeginning && o.offset != "earliest":
		return cli.Usagef("--from-beginning and --offset are mutually exclusive")
	case isolation == "read_committed":
		o.committed = true
	case isolation != "" && isolation != "read_uncommitted":
		return cli.Usagef("--isolation-level must be read_committed or read_uncommitted, not %q",
			o.isolation)
	case isolation != "" && o.committed:
		return cli.Usagef("--committed contradicts --isolation-level read_uncommitted")
	case isolation == "" && !flags.Changed("committed") && !o.Console.KafkaTool:
		o.committed = true
		// A group needs no wait: its next run continues at the open transaction.
		o.awaitsCommits = o.group == ""
	}
	if flags.Changed("num") && o.recordsMax == 0 {
		o.recordsMax = -1 // rpk's value for no limit
	}
	if o.format == "json" {
		o.format, *o.asJSON = "", true
	}
	return o.applyProperties()
}

// applyProperties translates --property to a format.
func (o *consume) applyProperties() error {
	if len(o.properties) == 0 {
		return nil
	}
	if o.format != "" || *o.asJSON {
		return cli.Usagef("--property cannot be combined with --format or --json")
	}
	fields := []struct {
		name, format string
		printed      bool
	}{
		{"timestamp", "%T", false}, {"partition", "Partition:%p", false},
		{"offset", "Offset:%o", false}, {"headers", "%h", false}, {"key", "%k", false},
		{"value", "%s", true},
	}
	separator := `\t`
	targets := map[string]any{"key.separator": &separator, "line.separator": &o.delimiter}
	for i := range fields {
		targets["print."+fields[i].name] = &fields[i].printed
	}
	if err := o.properties.Parse(targets); err != nil {
		return err
	}
	var formats []string
	for _, field := range fields {
		if field.printed {
			formats = append(formats, field.format)
		}
	}
	literal := strings.NewReplacer("%", "%%").Replace
	o.format = strings.Join(formats, literal(separator)) + literal(o.delimiter)
	return nil
}
