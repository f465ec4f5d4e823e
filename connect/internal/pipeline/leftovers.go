package pipeline

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/javaconfig"
)

// These match the classes and the keys of transforms that withhold data.
var (
	withholdingClass = regexp.MustCompile(`(?i)mask|filter|replacefield|drop|crypt|cipher|hash|redact`)
	withholdingKey   = regexp.MustCompile(`\.(fields|(in|ex)clude|(black|white)list|condition)$`)
)

// leftovers classifies the keys that no part of the connector has declared.
func (p *parser) leftovers(plugin connect.Plugin) {
	_, selectsTopics := declaration(Implemented(plugin.Settings), "topics")
	for _, name := range slices.Sorted(maps.Keys(p.unclaimed)) {
		first, rest, _ := strings.Cut(name, ".")
		switch {
		case javaconfig.IsOverride(name):
			p.classify("", name, javaconfig.Overrides)
		case (first == "key" || first == "value") && strings.HasPrefix(rest, "converter."):
			p.classify(first+".converter.", name, javaconfig.ConverterLeftovers)
		case first == "transforms" || first == "predicates":
			p.unlisted(first, name)
		case name == "topics.regex" && selectsTopics:
			p.report(name, "this source selects its topics with the setting topics; rename it")
		default:
			p.classify("", name, javaconfig.Leftovers)
		}
	}
	_, err := connect.NewConfig(p.settings, p.unclaimed) // NewConfig's errors suggest similar names
	for _, problem := range Problems(err) {
		if _, unclaimed := p.unclaimed[problem.Name]; unclaimed {
			p.report(problem.Name, problem.Message)
		}
	}
}

// classify claims and validates one key, if the settings under prefix declare it.
func (p *parser) classify(prefix, name string, settings []connect.Setting) {
	key := strings.TrimPrefix(name, prefix)
	if s, declared := declaration(settings, key); declared {
		p.claim(name, !s.Ignored)
		_, err := connect.NewConfig([]connect.Setting{s}, map[string]string{key: p.values[name]})
		p.reportAll(prefix, err)
	}
}

// unlisted ignores a key whose alias is not in list, as Kafka does. It rejects a transform that
// would withhold data, because a forgotten alias would then disclose that data.
func (p *parser) unlisted(list, name string) {
	owns := func(alias string) bool { return strings.HasPrefix(name, list+"."+alias+".") }
	if slices.ContainsFunc(p.common.List(list), owns) {
		return
	}
	p.claim(name, false)
	alias, _, _ := strings.Cut(strings.TrimPrefix(name, list+"."), ".")
	_, hasClass := p.values[list+"."+alias+".type"]
	withholds := strings.HasSuffix(name, ".type") && withholdingClass.MatchString(p.values[name]) ||
		!hasClass && withholdingKey.MatchString(name) && !strings.HasSuffix(name, ".add.fields")
	if list == "transforms" && withholds {
		p.report(name, "its alias is not listed in transforms, so the data that it masks or "+
			"filters would be copied; add the alias there")
	}
}
