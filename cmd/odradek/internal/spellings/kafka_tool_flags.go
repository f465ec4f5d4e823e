package spellings

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// kafkaTranslator returns the flag translator for a tool, or nil if the tool is unsupported.
func kafkaTranslator(tool string) func(*kafkaFlags) kafkaToolLine {
	switch tool {
	case "kafka-topics":
		return (*kafkaFlags).topics
	case "kafka-configs":
		return (*kafkaFlags).configs
	case "kafka-consumer-groups":
		return (*kafkaFlags).consumerGroups
	case "kafka-console-producer":
		return (*kafkaFlags).consoleProducer
	case "kafka-console-consumer":
		return (*kafkaFlags).consoleConsumer
	case "kafka-get-offsets":
		return func(f *kafkaFlags) kafkaToolLine {
			line := toolLine("offsets", f.all("topic"), "--partition", f.one("partitions"))
			line.columns = []int{0, 1, 3}
			return line
		}
	case "kafka-broker-api-versions":
		return func(*kafkaFlags) kafkaToolLine { return toolLine("cluster api-versions", nil) }
	case "kafka-log-dirs":
		return func(f *kafkaFlags) kafkaToolLine {
			f.has("describe")
			return toolLine("log-dirs", strings.Split(f.one("topic-list"), ","))
		}
	}
	return nil
}

// toolLine builds a command line from a subcommand, arguments and flag-value pairs. Flags with
// empty values are omitted.
func toolLine(words string, args []string, flags ...string) kafkaToolLine {
	line := kafkaToolLine{args: strings.Fields(words)}
	for _, arg := range args {
		if arg != "" {
			line.args = append(line.args, arg)
		}
	}
	for i := 0; i < len(flags); i += 2 {
		if flags[i+1] != "" {
			line.args = append(line.args, flags[i], flags[i+1])
		}
	}
	return line
}

// with appends a boolean flag if enabled is true.
func (l kafkaToolLine) with(enabled bool, name string) kafkaToolLine {
	if enabled {
		l.args = append(l.args, name)
	}
	return l
}

// each appends the flag once per value.
func (l kafkaToolLine) each(name string, values []string) kafkaToolLine {
	for _, value := range values {
		l.args = append(l.args, name, value)
	}
	return l
}

func (f *kafkaFlags) topics() kafkaToolLine {
	topic := f.all("topic")
	switch {
	case f.has("list"):
		line := toolLine("topics list", topic).with(!f.has("exclude-internal"), "--all")
		line.columns = []int{0}
		return line
	case f.has("create"):
		return toolLine("topics create", topic, "--partitions", f.one("partitions"),
			"--replicas", f.one("replication-factor")).each("--config", f.all("config")).
			with(f.has("if-not-exists"), "--if-not-exists")
	case f.has("alter"):
		return toolLine("topics alter", topic, "--partitions", f.one("partitions"))
	case f.has("delete"):
		return toolLine("topics delete", topic).with(f.has("if-exists"), "--if-exists")
	case f.has("describe"):
		return toolLine("topics describe", topic).with(len(topic) == 0, "--all")
	}
	return kafkaToolLine{}
}

// configs translates kafka-configs. The resource is given by --entity-type and --entity-name, or by
// --topic.
func (f *kafkaFlags) configs() kafkaToolLine {
	kind, name := strings.TrimSuffix(f.only("entity-type"), "s"), f.only("entity-name")
	if kind == "client-metric" {
		kind = "client-metrics"
	}
	for _, flag := range []string{"topic", "group", "client-metrics"} {
		if value := f.only(flag); value != "" {
			kind, name = flag, value
		}
	}
	// For other types, --entity-default remains unread and is rejected. An empty name, such as an
	// unset shell variable, must not select all brokers.
	if kind == "broker" && (f.has("entity-default") || !slices.Contains(f.names, "entity-name")) {
		kind, name = "brokers", ""
	}
	if kind == "user" || kind == "client" || kind == "ip" {
		f.err = errors.New("this entity type is not supported: see `odradek users add --help` for " +
			"passwords, and `odradek quotas --help` for quotas")
	}
	switch {
	case f.has("describe"):
		return toolLine("configs describe", []string{kind, name}).with(f.has("all"), "--all")
	case f.has("alter"):
		changes := splitKafkaConfigs(f.one("add-config"))
		return toolLine("configs alter", append([]string{kind, name}, changes...)).
			each("--unset", splitKafkaConfigs(f.one("delete-config")))
	}
	return kafkaToolLine{}
}

// splitKafkaConfigs splits a=1,b=[x,y],c=2 at commas outside brackets and strips the brackets.
func splitKafkaConfigs(text string) []string {
	var all []string
	var one strings.Builder
	inside := false
	for _, c := range text {
		switch {
		case c == '[' || c == ']':
			inside = c == '['
		case c == ',' && !inside:
			all = append(all, one.String())
			one.Reset()
		default:
			one.WriteRune(c)
		}
	}
	if one.Len() > 0 {
		all = append(all, one.String())
	}
	return all
}

func (f *kafkaFlags) consumerGroups() kafkaToolLine {
	groups := f.all("group")
	switch {
	case f.has("list"):
		line := toolLine("groups list", nil)
		line.columns = []int{0}
		return line
	case f.has("describe"):
		f.has("verbose")
		return toolLine("groups describe", groups).with(f.has("all-groups"), "--all").
			with(f.has("members"), "--members").with(f.has("state"), "--state").
			with(f.has("offsets"), "--offsets")
	case f.has("delete"):
		return toolLine("groups delete", groups)
	case f.has("delete-offsets"):
		return toolLine("groups delete-offsets", groups).each("--topic", f.all("topic"))
	case f.has("reset-offsets"):
		line := toolLine("groups reset-offsets", groups, "--to-offset", f.one("to-offset"),
			"--to-datetime", f.one("to-datetime"), "--shift-by", f.one("shift-by"),
			"--by-duration", f.one("by-duration"), "--from-file", f.one("from-file"))
		for _, name := range []string{"all-topics", "to-earliest", "to-latest", "to-current",
			"dry-run", "execute"} {
			line = line.with(f.has(name), "--"+name)
		}
		return line.each("--topic", f.all("topic"))
	}
	return kafkaToolLine{}
}

// properties returns the supported NAME=VALUE pairs that a console tool received with --property,
// and records the others as ignored. Kafka 4.2 gave that flag the name renamed.
func (f *kafkaFlags) properties(renamed string, supported ...string) map[string]string {
	set := map[string]string{}
	for _, pair := range append(f.all("property"), f.all(renamed)...) {
		if name, value, _ := strings.Cut(pair, "="); slices.Contains(supported, name) {
			set[name] = value
		} else {
			f.ignored = append(f.ignored, name)
		}
	}
	return set
}

func isTrue(value string) bool { return strings.EqualFold(strings.TrimSpace(value), "true") }

func (f *kafkaFlags) consoleProducer() kafkaToolLine {
	set := f.properties("reader-property",
		"parse.key", "parse.headers", "key.separator", "null.marker")
	if isTrue(set["parse.headers"]) {
		f.err = errors.New("parse.headers is not supported: see --header and --json in " +
			"`odradek produce --help`")
	}
	separator := ""
	if isTrue(set["parse.key"]) {
		separator = cmp.Or(set["key.separator"], `\t`)
	}
	return toolLine("produce", f.all("topic"), "--key-separator", separator,
		"--null", set["null.marker"], "--codec", f.one("compression-codec"),
		"--acks", f.one("request-required-acks")).each("--bootstrap", f.all("broker-list"))
}

func (f *kafkaFlags) consoleConsumer() kafkaToolLine {
	set := f.properties("formatter-property", "print.timestamp", "print.partition", "print.offset",
		"print.headers", "print.key", "print.value", "key.separator", "line.separator")
	properties := []string{"print.value=true"} // selects Kafka's format on a terminal too
	for _, name := range slices.Sorted(maps.Keys(set)) {
		value := set[name]
		if strings.HasPrefix(name, "print.") {
			value = strconv.FormatBool(isTrue(value))
		}
		properties = append(properties, name+"="+value)
	}
	offset := f.one("offset")
	if f.has("from-beginning") {
		offset = "earliest"
	}
	untilEnd := f.one("timeout-ms") != "" // approximate --timeout-ms by exiting at the end of the log
	return toolLine("consume", f.all("topic"), "--offset", offset, "--partition", f.one("partition"),
		"--group", f.one("group"), "--max", f.one("max-messages"),
		"--isolation-level", f.one("isolation-level")).each("--property", properties).
		with(!untilEnd, "--follow").with(untilEnd, "--until-end")
}
