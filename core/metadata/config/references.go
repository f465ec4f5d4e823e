package config

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// Providers lists the config providers by name; config.providers.NAME.* configures one.
const Providers = "config.providers"

func providerDefinitions() []Definition {
	return []Definition{{Name: Providers, Type: List,
		Doc: "The names of config providers, which resolve ${NAME:path:key} in other settings at" +
			" startup. config.providers.NAME.class is Kafka's FileConfigProvider," +
			" DirectoryConfigProvider or EnvVarConfigProvider. Their references are ${NAME:FILE:KEY}," +
			" ${NAME:DIRECTORY:FILE} (the whole file, including a trailing newline) and" +
			" ${NAME:VARIABLE}. config.providers.NAME.param.allowed.paths restricts the first two, and" +
			" param.allowlist.pattern the third. References do not work in dynamic settings." +
			" They do work in --command-config. DescribeConfigs hides resolved text, but the" +
			" paths and addresses that a node opens appear in its log."}}
}

// Resolver is a set of config providers. Package diskio/providers implements it.
type Resolver interface {
	// Resolve replaces the references to its providers in a value, and leaves other references
	// unchanged. Its errors never contain resolved values.
	Resolve(value string) (string, error)
}

// Reference is a parsed ${provider:path:key} or ${provider:key}. Text is the original text.
type Reference struct{ Text, Provider, Path, Key string }

// ReplaceReferences replaces each reference in a value. Replacements are not scanned again.
func ReplaceReferences(value string, replace func(Reference) string) string {
	var out strings.Builder
	for {
		before, rest, _ := strings.Cut(value, "${")
		inner, after, closed := strings.Cut(rest, "}")
		if !closed {
			return out.String() + value
		}
		text := "${" + inner + "}"
		switch parts := strings.SplitN(inner, ":", 3); len(parts) {
		case 2:
			text = replace(Reference{text, parts[0], "", parts[1]})
		case 3:
			text = replace(Reference{text, parts[0], parts[1], parts[2]})
		}
		out.WriteString(before + text)
		value = after
	}
}

// refersTo classifies the config provider references in a value. declared is true if one names a
// provider in the comma-separated list providers, and undeclared is true if one names any other
// provider.
func refersTo(providers, value string) (declared, undeclared bool) {
	ReplaceReferences(value, func(r Reference) string {
		listed := slices.Contains(splitList(providers), r.Provider)
		declared, undeclared = declared || listed, undeclared || !listed
		return ""
	})
	return declared, undeclared
}

// resolve replaces the config provider references in the settings. It drops the config.providers.*
// settings, and any value with a reference that a later value overrides.
func (s Sources) resolve(all []rawSetting) (resolved []rawSetting, warnings []string, err error) {
	final := map[string]string{}
	for _, g := range all {
		final[g.name] = g.value
	}
	var resolver Resolver
	if final[Providers] != "" {
		if s.Providers == nil {
			return nil, nil, fmt.Errorf("%w: %s needs Sources.Providers", ErrNotServed, Providers)
		}
		if resolver, err = s.Providers(final); err != nil {
			return nil, nil, err
		}
	}
	var problems []error
	for _, g := range all {
		declared, undeclared := refersTo(final[Providers], g.value)
		if strings.HasPrefix(g.name, Providers+".") || declared && final[g.name] != g.value {
			continue
		}
		_, served := Broker(g.name)
		if served && undeclared {
			warnings = append(warnings, g.place+": ${...} in "+g.name+" is used literally: its provider"+
				" is not listed in "+Providers)
		}
		if declared && (served || IsAlias(g.name)) {
			g.unresolved = g.value
			if g.value, err = resolver.Resolve(g.value); err != nil {
				problems = append(problems, fmt.Errorf("%s: %s: %w", g.place, g.name, err))
			}
			g.latin1, _ = resolver.Resolve(g.latin1) // the Latin-1 value is optional, so ignore an error
		}
		resolved = append(resolved, g)
	}
	return resolved, warnings, errors.Join(problems...)
}

// redact masks values from config providers in an error message, because a reference in the wrong
// setting may resolve to a secret. It matches word by word and ignores case, since a message may
// quote part of a value or change its case. It skips Password settings, which messages never quote.
func redact(err error, all ...rawSetting) error {
	if err == nil {
		return nil
	}
	separates := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '.' }
	message, hidden := err.Error(), map[string]bool{}
	for _, g := range all {
		if d, served := Broker(g.name); g.unresolved == "" || served && d.Type == Password {
			continue
		}
		for _, form := range []string{g.value, strconv.Quote(g.value)} {
			message = strings.ReplaceAll(message, "value "+form+" for", "value *** for")
			for _, word := range strings.FieldsFunc(form, separates) {
				hidden[strings.ToUpper(strings.Trim(word, "."))] = true
			}
		}
	}
	var out strings.Builder
	for _, word := range strings.FieldsFunc(message, separates) {
		before, after, _ := strings.Cut(message, word)
		if hidden[strings.ToUpper(strings.Trim(word, "."))] {
			word = "***"
		}
		out.WriteString(before + word)
		message = after
	}
	if out.WriteString(message); out.String() == err.Error() {
		return err
	}
	return errors.New(out.String() + " (*** hides a value from a config provider)")
}

// Sensitive reports whether a node setting's value must be hidden: a password, or free text from a
// config provider. Other values from a provider are shown, because they are not secret and clients
// depend on them: numbers, fixed choices, and settings such as listeners that other responses
// expose anyway.
func (s *Static) Sensitive(d *Definition) bool {
	switch d.Name {
	case BrokerRack, Listeners, AdvertisedListeners, LogDirs, LogDir, MetadataLogDir, QuorumVoters:
		return false
	}
	return d.Type == Password || (d.Type == String || d.Type == List) && len(d.check.allowed) == 0 &&
		slices.Contains(s.provided, d.Name)
}

// CheckDynamicValue rejects a reference to one of the node's config providers in a dynamic setting.
// Resolving it would let a client read the node's files and environment.
func (s *Static) CheckDynamicValue(name, value string) error {
	providers, _ := s.Get(Providers)
	if declared, _ := refersTo(providers, value); declared {
		return fmt.Errorf("%s refers to a config provider, which dynamic settings cannot use: send the"+
			" value itself, or put the reference in the node's configuration file", name)
	}
	return nil
}
