package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Sources holds the inputs of a node's static configuration.
type Sources struct {
	// FileName is for messages only; File is the text of the properties file,
	// empty when there is none.
	FileName string
	File     string
	// Environment holds NAME=value pairs. Variables without a known prefix are ignored.
	Environment []string
	// Flags holds the command-line settings in order.
	Flags []Entry
	// JAAS supplies the login modules for listeners whose settings define none.
	JAAS JAASFile
	// Providers creates the config providers from the settings, if config.providers is set.
	Providers func(settings map[string]string) (Resolver, error)
	// FlagPrefix is printed before a flag's name in messages. The default is "flag --".
	FlagPrefix string
}

// Load builds a node's static configuration. Flags override environment variables, which override
// the file. Within one source the last value wins.
//
// The warnings describe Kafka settings that are accepted but have no effect here. The error joins
// one message per rejected setting, each with a remedy.
func Load(sources Sources) (static *Static, warnings []string, err error) {
	given, err := sources.gather()
	if err == nil {
		given, warnings, err = sources.resolve(given)
	}
	if err != nil {
		return nil, nil, err
	}
	static = &Static{jaas: jaasSources{unreadable: sources.JAAS.Err != nil,
		properties: sources.JAAS.Properties}}
	static.jaas.sections, static.jaas.err = sources.JAAS.serverSections()
	var problems []error
	for _, g := range given {
		warning, problem := static.apply(g)
		if passed, ok := g.unknownWarning(problem); ok {
			warning, problem = passed, nil
		}
		if problem != nil {
			problems = append(problems, fmt.Errorf("%s: %w", g.place, redact(problem, g)))
		}
		if warning != "" {
			warnings = append(warnings, g.place+": "+warning)
		}
	}
	problems = append(problems, static.applyAliases(given)...)
	warnings = append(warnings, static.applyBalancerRestrictions(given)...)
	if err := static.checkRemotePlugin(given); err != nil {
		problems = append(problems, err)
	}
	if len(problems) == 0 {
		if _, err := StaticLayers(static).Node(); err != nil {
			problems = append(problems, redact(err, given...))
		}
		if err := CheckBroker(StaticLayers(static)); err != nil {
			problems = append(problems, redact(withSettingName(err), given...))
		}
	}
	if len(problems) > 0 {
		return nil, warnings, errors.Join(problems...)
	}
	layers := StaticLayers(static)
	if value, _, _ := layers.BrokerValue(QuorumBootstrap); value != "" && !layers.Clustered() {
		warnings = append(warnings, QuorumBootstrap+
			" has no effect: the node has no controller listener, or "+QuorumVoters+" is set")
	}
	warnings = slices.Concat(warnings, static.tlsWarnings(), static.jaasWarnings())
	return static, append(warnings, static.strayPrefixes()...), nil
}

// withSettingName prefixes the setting to a Kafka error message that omits it.
func withSettingName(err error) error {
	var invalid *InvalidValue
	if !errors.As(err, &invalid) || strings.Contains(err.Error(), invalid.Name) {
		return err
	}
	return fmt.Errorf("%s=%s: %w", invalid.Name, invalid.Value, err)
}

// rawSetting is an unvalidated setting and the place where the user wrote it.
type rawSetting struct {
	name  string
	value string
	place string
	// latin1 is the value decoded as ISO 8859-1, as Apache Kafka would read it. It is empty for flags
	// and ODRADEK_ variables, which Kafka does not read.
	latin1 string
	// unresolved is the original text, if the value came from a config provider.
	unresolved string
	// optional is set for a KAFKA_ environment variable, for which an unknown name causes only a
	// warning.
	optional bool
}

// gather returns the settings from all sources, lowest precedence first.
func (s Sources) gather() ([]rawSetting, error) {
	var all []rawSetting
	properties, err := ParseProperties(s.File)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.FileName, err)
	}
	// the syntax is ASCII, so asJava[i] is the same property as properties[i]
	asJava, _ := parseLines(Latin1(s.File))
	for i, p := range properties {
		place := fmt.Sprintf("%s line %d", s.FileName, p.Line)
		all = append(all, rawSetting{name: p.Key, value: p.Value, latin1: asJava[i].Value, place: place})
	}
	for _, g := range fromEnvironment(s.Environment) {
		// Only KAFKA_ variables are optional. Kafka's container image writes them to a properties file,
		// so Kafka would read them as ISO 8859-1.
		if g.optional {
			g.latin1 = Latin1(g.value)
		}
		all = append(all, g)
	}
	for _, flag := range s.Flags {
		place := cmp.Or(s.FlagPrefix, "flag --") + flag.Name
		all = append(all, rawSetting{name: flag.Name, value: flag.Value, place: place})
	}
	return all, nil
}

// apply validates and stores one setting. It may return a warning or an error.
func (s *Static) apply(g rawSetting) (warning string, err error) {
	definition, known := Broker(g.name)
	if !known {
		return checkUnserved(g)
	}
	canonical, err := definition.Canonical(g.value)
	if err != nil && strings.TrimSpace(g.value) == "" &&
		(isTLSSetting(g.name) || strings.HasPrefix(g.name, "remote.")) {
		return g.name + " is empty and has no effect", nil
	}
	if err != nil && checkedOnUse(g.name) {
		canonical, warning = strings.TrimSpace(g.value), g.name+" has an invalid value"
	} else if err != nil {
		return "", err
	}
	s.set(g.name, canonical)
	s.jaas.keepLatin1(g)
	if g.unresolved != "" {
		s.provided = append(s.provided, g.name)
	}
	if definition.Inert && (definition.Unset || canonical != definition.Default) {
		return g.name + " has no effect. " + definition.Doc, nil
	}
	for _, item := range splitList(canonical) {
		if slices.Contains(definition.Idle, item) {
			return item + " in " + g.name + " has no effect. " + definition.Doc, nil
		}
	}
	return warning, nil
}

// checkedOnUse reports whether an invalid value of a setting is an error only for a node that uses
// it. Releases without Kerberos and token logins started with any value.
func checkedOnUse(name string) bool {
	return strings.Contains(name, "sasl.kerberos.") || strings.Contains(name, "sasl.login.") ||
		strings.Contains(name, "sasl.oauthbearer.assertion.")
}

func (s *Static) set(name, value string) {
	at, found := slices.BinarySearchFunc(s.entries, name,
		func(e Entry, name string) int { return strings.Compare(e.Name, name) })
	if found {
		s.entries[at].Value = value
	} else {
		s.entries = slices.Insert(s.entries, at, Entry{name, value})
	}
}

// CheckBroker runs the checks on node settings that their definitions cannot express. Source:
// Kafka, KafkaConfig.validateValues.
func CheckBroker(l Layers) error {
	hosts, err := l.HostLimits()
	if err != nil {
		return err
	}
	bounds := []struct {
		name    string
		allowed func(value int64) bool
		want    string
	}{
		{"log.roll.ms", func(v int64) bool { return v >= 1 }, "must be greater than or equal to 1"},
		{"log.roll.jitter.ms", func(v int64) bool { return v >= 0 },
			"must be greater than or equal to 0"},
		{"log.retention.ms", func(v int64) bool { return v != 0 },
			"must be unlimited (-1) or, greater than or equal to 1"},
		{"log.retention.minutes", func(v int64) bool { return v != 0 },
			"must be unlimited (-1) or, greater than or equal to 1"},
		{"log.retention.hours", func(v int64) bool { return v != 0 },
			"must be unlimited (-1) or, greater than or equal to 1"},
		{CleanerDedupeBufferSize, func(v int64) bool { return v > 1<<20 },
			"must be at least 1MB per cleaner thread."},
		{MaxConnectionsPerIP, func(v int64) bool { return v != 0 || len(hosts) > 0 },
			"can be set to zero only if max.connections.per.ip.overrides property is set."},
	}
	for _, bound := range bounds {
		value, _, ok := l.BrokerValue(bound.name)
		if ok && !bound.allowed(number(value)) {
			return &InvalidValue{Name: bound.name, Value: value, Whole: true,
				Problem: "requirement failed: " + bound.name + " " + bound.want}
		}
	}
	return l.checkGroups()
}
