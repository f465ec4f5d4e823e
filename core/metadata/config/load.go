package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Sources are the places a node's settings come from when it starts.
type Sources struct {
	// FileName is for messages only; File is the text of the properties file,
	// empty when there is none.
	FileName string
	File     string
	// Environment holds NAME=value; those without one of the prefixes are passed over.
	Environment []string
	// Flags are the settings given on the command line, in their order.
	Flags []Entry
	// JAAS has the login modules of listeners whose settings have none.
	JAAS JAASFile
	// Providers creates the config providers from the settings, if config.providers is set.
	Providers func(settings map[string]string) (Resolver, error)
	// FlagPrefix precedes the name of one of Flags in messages. The default is "flag --".
	FlagPrefix string
}

// Load puts together what a node is started with. Flags win over environment
// variables, these over the file; of two in the same place the later one wins.
//
// The warnings are sentences about settings that are Kafka's, are taken, and
// have no effect here. The error joins one sentence for each setting that
// cannot be taken, each saying what to write instead.
func Load(sources Sources) (static *Static, warnings []string, err error) {
	given, err := sources.gather()
	if err == nil {
		given, warnings, err = sources.resolve(given)
	}
	if err != nil {
		return nil, nil, err
	}
	static = &Static{jaas: jaasSources{unreadable: sources.JAAS.Err != nil}}
	static.jaas.sections, static.jaas.err = sources.JAAS.serverSections()
	var problems []error
	for _, g := range given {
		warning, problem := static.take(g)
		if passed, ok := g.passOver(problem); ok {
			warning, problem = passed, nil
		}
		if problem != nil {
			problems = append(problems, fmt.Errorf("%s: %w", g.place, redact(problem, g)))
		}
		if warning != "" {
			warnings = append(warnings, g.place+": "+warning)
		}
	}
	problems = append(problems, static.takeAliases(given)...)
	if len(problems) == 0 {
		if _, err := StaticLayers(static).Node(); err != nil {
			problems = append(problems, redact(err, given...))
		}
		if err := CheckBroker(StaticLayers(static)); err != nil {
			problems = append(problems, redact(named(err), given...))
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

// named puts the setting before an error in Kafka's words that leaves it out.
func named(err error) error {
	var invalid *InvalidValue
	if !errors.As(err, &invalid) || strings.Contains(err.Error(), invalid.Name) {
		return err
	}
	return fmt.Errorf("%s=%s: %w", invalid.Name, invalid.Value, err)
}

// given is a setting and where a person wrote it.
type given struct {
	name  string
	value string
	place string
	// latin1 is the value as Apache Kafka reads it; empty where it has no such source.
	latin1 string
	// unresolved is what was written, if the value came from a config provider.
	unresolved string
	// optional: a name that means nothing is passed over with a warning.
	optional bool
}

// gather returns what was given, weakest first.
func (s Sources) gather() ([]given, error) {
	var all []given
	properties, err := ParseProperties(s.File)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.FileName, err)
	}
	asJava, _ := parseLines(Latin1(s.File)) // the same lines: the syntax is all ASCII
	for i, p := range properties {
		place := fmt.Sprintf("%s line %d", s.FileName, p.Line)
		all = append(all, given{name: p.Key, value: p.Value, latin1: asJava[i].Value, place: place})
	}
	for _, g := range fromEnvironment(s.Environment) {
		if g.optional { // Kafka's image writes its variables to a properties file
			g.latin1 = Latin1(g.value)
		}
		all = append(all, g)
	}
	for _, flag := range s.Flags {
		place := cmp.Or(s.FlagPrefix, "flag --") + flag.Name
		all = append(all, given{name: flag.Name, value: flag.Value, place: place})
	}
	return all, nil
}

// take sets one setting. Either a warning or an error may come back.
func (s *Static) take(g given) (warning string, err error) {
	definition, known := Broker(g.name)
	if !known {
		return takeUnserved(g)
	}
	canonical, err := definition.Canonical(g.value)
	if err != nil && strings.TrimSpace(g.value) == "" && isTLSSetting(g.name) {
		return g.name + " is empty and has no effect", nil
	}
	if err != nil {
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
	return "", nil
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

// CheckBroker checks what one setting of a node cannot say alone. Source:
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
