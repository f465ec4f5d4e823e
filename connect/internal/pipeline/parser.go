package pipeline

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/transform"
)

// maxAliases is the maximum number of transforms of a connector, and also of predicates.
const maxAliases = 100

// parser splits a configuration among the converters, transforms, predicates and plugin, and builds
// the pipeline. A value is unclaimed until one of them declares its setting.
type parser struct {
	values         map[string]string
	unclaimed      map[string]string
	settings       []connect.Setting
	problems       []error
	reported       map[string]bool
	effective      map[string]bool // for each claimed key, whether it has an effect
	common, config connect.Config
	pipeline       Pipeline
}

// merge combines configurations, with later layers taking precedence. A layer that names a
// converter discards that converter's settings from earlier layers.
func merge(layers ...map[string]string) map[string]string {
	merged := map[string]string{}
	for _, layer := range layers {
		for _, converter := range []string{"key.converter", "value.converter"} {
			if _, named := layer[converter]; named {
				deletePrefix(merged, converter+".")
			}
		}
		maps.Copy(merged, layer)
	}
	return merged
}

// withDefaults returns values merged into defaults. A value replaces the default of its setting
// even if the two use different aliases.
func withDefaults(plugin connect.Plugin, defaults, values map[string]string) map[string]string {
	merged := merge(defaults, values)
	if len(defaults) == 0 {
		return merged
	}
	given := func(name string) bool { _, ok := values[name]; return ok }
	plugin.Validate = nil
	for _, s := range parse(plugin, merged).settings {
		if names := append(s.Aliases, s.Name); slices.ContainsFunc(names, given) {
			for _, name := range slices.DeleteFunc(names, given) {
				delete(merged, name)
			}
		}
	}
	return merged
}

// ignored returns the sorted keys of explicit that have no effect.
func (p *parser) ignored(explicit map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(explicit)), func(name string) bool {
		effective, claimed := p.effective[name]
		return effective || !claimed
	})
}

func deletePrefix(values map[string]string, prefix string) {
	maps.DeleteFunc(values, func(name, _ string) bool { return strings.HasPrefix(name, prefix) })
}

func parse(plugin connect.Plugin, values map[string]string) *parser {
	p := &parser{values: values, unclaimed: maps.Clone(values), reported: map[string]bool{},
		effective: map[string]bool{}}
	role := sourceSettings
	if plugin.OpenSink != nil {
		role = sinkSettings
	}
	p.common, _ = p.configure("", slices.Concat(commonSettings, role))
	p.pipeline.key = p.converter("key.converter", "KEY_CONVERTER")
	p.pipeline.value = p.converter("value.converter", "VALUE_CONVERTER")
	headerClasses := []string{convert.HeaderClass, convert.StringClass, convert.BytesClass}
	_, err := lookup(headerClasses, p.common.String("header.converter"), "Converter", strings.Fields)
	if err != nil {
		p.report("header.converter", err.Error())
	}
	p.transforms()
	var valid bool
	if p.config, valid = p.configure("", plugin.Settings); valid && plugin.Validate != nil {
		p.reportAll("", plugin.Validate(p.config))
	}
	p.rejectUnclaimed()
	return p
}

// report keeps the first problem of each setting.
func (p *parser) report(name, message string) {
	if !p.reported[name] {
		p.reported[name] = true
		p.problems = append(p.problems, &connect.SettingError{Name: name, Message: message})
	}
}

func (p *parser) reportAll(prefix string, err error) {
	for _, problem := range Problems(err) {
		p.report(prefix+problem.Name, problem.Message)
	}
}

// configure claims and validates the settings under a prefix.
func (p *parser) configure(prefix string, settings []connect.Setting) (connect.Config, bool) {
	own := map[string]string{}
	for name, value := range p.values {
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			if s, declared := declaration(settings, rest); declared {
				own[rest] = value
				p.effective[name] = p.effective[name] || !s.Ignored
				delete(p.unclaimed, name)
			}
		}
	}
	for _, s := range settings {
		s.Name, s.Aliases = prefix+s.Name, slices.Clone(s.Aliases)
		for i := range s.Aliases {
			s.Aliases[i] = prefix + s.Aliases[i]
		}
		p.settings = append(p.settings, s)
	}
	config, err := connect.NewConfig(settings, own)
	p.reportAll(prefix, err)
	return config, err == nil
}

func (p *parser) rejectUnclaimed() {
	_, err := connect.NewConfig(p.settings, p.unclaimed) // NewConfig's errors suggest similar names
	for _, problem := range Problems(err) {
		if _, unclaimed := p.unclaimed[problem.Name]; !unclaimed {
			continue
		}
		list, rest, _ := strings.Cut(problem.Name, ".")
		if (list == "transforms" || list == "predicates") && !slices.ContainsFunc(p.common.List(list),
			func(alias string) bool { return strings.HasPrefix(rest, alias+".") }) {
			problem.Message = "its alias is not listed in " + list + "; add it there"
		}
		p.report(problem.Name, problem.Message)
	}
}

func (p *parser) converter(setting, stage string) converter {
	class, err := lookup(convert.Classes, p.common.String(setting), "Converter",
		func(c convert.Class) []string { return []string{c.Name} })
	c := converter{stage: stage, class: class.Name}
	if err != nil {
		p.report(setting, err.Error())
		deletePrefix(p.unclaimed, setting+".")
	} else if config, valid := p.configure(setting+".", class.Settings); valid {
		c.Converter, err = class.New(config)
		p.reportAll(setting+".", err)
	}
	return c
}

func (p *parser) aliases(setting string) []string {
	aliases := p.common.List(setting)
	unique := slices.Compact(slices.Sorted(slices.Values(aliases)))
	if len(aliases) > maxAliases || len(unique) < len(aliases) {
		p.report(setting, fmt.Sprintf("must list at most %d aliases, each once", maxAliases))
		deletePrefix(p.unclaimed, setting+".")
		return nil
	}
	return aliases
}

func (p *parser) transforms() {
	predicates := map[string]transform.Func{}
	for _, alias := range p.aliases("predicates") {
		prefix := "predicates." + alias + "."
		p.configure(prefix, predicateSettings)
		_, predicates[alias] = p.instantiate(prefix, transform.Predicates)
	}
	for _, alias := range p.aliases("transforms") {
		prefix := "transforms." + alias + "."
		config, _ := p.configure(prefix, transformSettings)
		name := strings.TrimSpace(config.String("predicate"))
		predicate, listed := predicates[name]
		s := step{alias: alias, predicate: predicate, negate: config.Bool("negate")}
		s.class, s.apply = p.instantiate(prefix, transform.Classes)
		if !listed && (name != "" || s.negate) {
			p.report(prefix+"predicate", "must be an alias that is listed in predicates")
		}
		p.pipeline.steps = append(p.pipeline.steps, s)
	}
}

func (p *parser) instantiate(prefix string, classes []transform.Class) (string, transform.Func) {
	class, err := lookup(classes, p.values[prefix+"type"], "",
		func(c transform.Class) []string { return []string{c.Name} })
	var f transform.Func
	if err != nil {
		p.report(prefix+"type", err.Error())
		deletePrefix(p.unclaimed, prefix)
	} else if config, valid := p.configure(prefix, class.Settings); valid {
		f, err = class.New(config)
		p.reportAll(prefix, err)
	}
	return class.Name, f
}
