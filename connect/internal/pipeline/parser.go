package pipeline

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/javaconfig"
	"odradek/connect/internal/transform"
)

// maxAliases is the maximum number of transforms of a connector, and also of predicates.
const maxAliases = 100

const postgresSink = "postgres-sink"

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
	topicGroups    []topicGroup
	isSink         bool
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
	p.isSink = plugin.OpenSink != nil
	p.pipeline.key = p.converter("key.converter", "KEY_CONVERTER",
		convert.Role{Key: true, Sink: p.isSink})
	p.pipeline.value = p.converter("value.converter", "VALUE_CONVERTER", convert.Role{Sink: p.isSink})
	headerClasses := []string{convert.HeaderClass, convert.StringClass, convert.BytesClass}
	_, err := lookup(headerClasses, p.common.String("header.converter"), "Converter", strings.Fields)
	if err != nil {
		p.report("header.converter", err.Error())
	}
	p.transforms()
	p.pipeline.appliesTruncates = plugin.Name == postgresSink || plugin.Name == "http-sink"
	if p.isSink && plugin.Name != postgresSink {
		omitUnreadNotes(p.pipeline.steps)
	}
	if plugin.OpenSink == nil {
		p.topicCreation()
	}
	var valid bool
	if p.config, valid = p.configure("", plugin.Settings); valid && plugin.Validate != nil {
		p.reportAll("", plugin.Validate(p.config))
	}
	p.guardKeys(plugin)
	p.leftovers(plugin)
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
			// A plugin's prefix such as "producer." does not cover the worker's overrides.
			s, declared := declaration(settings, rest)
			if declared && (!javaconfig.IsOverride(name) || javaconfig.IsOverride(s.Name)) {
				own[rest] = value
				p.claim(name, !s.Ignored)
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

func (p *parser) claim(name string, effective bool) {
	p.effective[name] = p.effective[name] || effective
	delete(p.unclaimed, name)
}

// registryFormat matches the converters of other vendors' schema registries.
var registryFormat = regexp.MustCompile(`(?i)(apicurio|amazonaws|azure).*converter`)

func (p *parser) converter(setting, stage string, role convert.Role) converter {
	class, err := lookup(converters, p.common.String(setting), "Converter",
		func(c convert.Class) []string { return []string{c.Name} })
	c := converter{stage: stage, class: class.Name, isKey: role.Key}
	if err != nil && registryFormat.MatchString(p.common.String(setting)) {
		err = errors.New("this converter's wire format is not supported; use Confluent's " +
			"AvroConverter, ProtobufConverter or JsonSchemaConverter if the topic's other clients can " +
			"use their format, or ByteArrayConverter to copy records without decoding them")
	}
	if err != nil {
		p.report(setting, err.Error())
		deletePrefix(p.unclaimed, setting+".")
		return c
	}
	if role.Key && p.keepsKeys() {
		class.Settings = replacingNull(class.Settings)
	}
	config, valid := p.configure(setting+".", class.Settings)
	if valid && class.New != nil {
		c.local, err = class.New(config)
		c.omitsSchemas = class.Name == convert.JSONClass && !config.Bool("schemas.enable")
	} else if valid {
		c.remote, err = class.NewRemote(config, role)
		c.omitsSchemas = config.Bool("use.latest.version") || config.Int("use.schema.id") >= 0
	}
	p.reportAll(setting+".", err)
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
	predicates := map[string]instance{}
	for _, alias := range p.aliases("predicates") {
		prefix := "predicates." + alias + "."
		p.configure(prefix, predicateSettings)
		predicates[alias] = p.instantiate(prefix, transform.Predicates)
	}
	for _, alias := range p.aliases("transforms") {
		prefix := "transforms." + alias + "."
		config, _ := p.configure(prefix, transformSettings)
		name := strings.TrimSpace(config.String("predicate"))
		predicate, listed := predicates[name]
		s := step{alias: alias, predicate: predicate, negate: config.Bool("negate")}
		s.instance = p.instantiate(prefix, transform.Classes)
		if s.apply != nil {
			s.required = transform.RequirementOf(s.class, s.config)
		}
		s.followsRenames = slices.ContainsFunc(p.pipeline.steps, s.hidesRenamed)
		if !listed && (name != "" || s.negate) {
			p.report(prefix+"predicate", "must be an alias that is listed in predicates")
		}
		p.pipeline.steps = append(p.pipeline.steps, s)
	}
}

// omitUnreadNotes leaves a TimestampConverter's note only if a later one could read it.
func omitUnreadNotes(steps []step) {
	var laterFields []string
	for i, s := range slices.Backward(steps) {
		class, isTimestamp := transform.UnnotedTimestamps[s.class]
		if !isTimestamp || s.apply == nil {
			if laterFields != nil { // this step could rename a field
				return
			}
			continue
		}
		field := s.config.String("field")
		if !slices.Contains(laterFields, field) {
			steps[i].apply, _ = class.New(s.config) // instantiate has reported any error
		}
		laterFields = append(laterFields, field)
	}
}

func (p *parser) instantiate(prefix string, classes []transform.Class) instance {
	class, err := lookup(classes, p.values[prefix+"type"], "",
		func(c transform.Class) []string { return []string{c.Name} })
	in := instance{class: class.Name}
	if p.pipeline.value.omitsSchemas && !p.isSink {
		class.Settings = transform.KeepingUntyped(class.Settings)
	}
	if strings.HasSuffix(class.Name, "Key") && p.keepsKeys() { // also ValueToKey
		class.Settings = replacingNull(class.Settings)
	}
	if err != nil {
		p.report(prefix+"type", err.Error())
		deletePrefix(p.unclaimed, prefix)
	} else if config, valid := p.configure(prefix, class.Settings); valid {
		in.settings, in.config = class.Settings, config
		in.apply, err = class.New(config)
		p.reportAll(prefix, err)
	}
	return in
}
