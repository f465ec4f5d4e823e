package state

import (
	"bytes"
	"encoding/json"
	"slices"

	"odradek/schema"
	"odradek/schema/contract"
)

// Config has the fields of a config as the REST API returns them.
type Config map[string]json.RawMessage

const (
	fieldLevel          = "compatibilityLevel"
	fieldNormalize      = "normalize"
	fieldAlias          = "alias"
	fieldValidateNew    = "validateNewSchemas"
	fieldValidateFields = "validateFields"
	fieldGroup          = "compatibilityGroup"
	fieldPolicy         = "compatibilityPolicy"

	fieldDefaultMetadata  = "defaultMetadata"
	fieldOverrideMetadata = "overrideMetadata"
	fieldDefaultRules     = "defaultRuleSet"
	fieldOverrideRules    = "overrideRuleSet"
)

// configField is a field's name and the first bytes that its JSON value can have.
type configField struct{ name, starts string }

func configFields() []configField {
	const text, boolean, object = `"`, "tf", "{"
	return []configField{{fieldLevel, text}, {fieldNormalize, boolean}, {fieldAlias, text},
		{"aliasForDeks", text}, {fieldGroup, text}, {fieldPolicy, text},
		{fieldValidateFields, boolean}, {fieldValidateNew, boolean}, {"validateRules", boolean},
		{fieldDefaultMetadata, object}, {fieldOverrideMetadata, object},
		{fieldDefaultRules, object}, {fieldOverrideRules, object}}
}

// merge returns a new config with the first value, other than null, of each known field.
func merge(configs ...Config) Config {
	merged := Config{}
	for _, field := range configFields() {
		for _, c := range configs {
			if value := canonicalJSON(c[field.name]); value != nil {
				merged[field.name] = value
				break
			}
		}
	}
	return merged
}

func (c Config) text(field string) (text string) {
	_ = json.Unmarshal(c[field], &text) // a value of another type counts as unset
	return text
}

// scopes returns the scopes whose settings apply to a scope, nearest first.
func scopes(scope string) []string {
	if scope == globalContext {
		return []string{scope}
	}
	return []string{scope, schema.JoinSubject(contextOf(scope), ""), "", globalContext}
}

// Config returns the config of a subject, a context or the registry. It always has a level. With
// inherit it has all inherited fields, and otherwise a subject or context must have a config.
func (s *State) Config(scope string, inherit bool) (Config, error) {
	scope = canonical(scope)
	own, ok := s.configs.get(scope)
	if !ok && !inherit && scope != "" {
		return nil, noConfig(scope)
	}
	configs := []Config{{fieldLevel: encode(s.level(scope)), fieldAlias: own[fieldAlias]}, own}
	for _, outer := range scopes(scope) {
		if c, ok := s.configs.get(outer); ok && inherit {
			configs = append(configs, c)
		}
	}
	merged := merge(configs...)
	if own[fieldAlias] == nil {
		delete(merged, fieldAlias)
	}
	return merged, nil
}

func noConfig(scope string) error {
	return Errorf(CodeNoConfig,
		"Subject '%s' does not have subject-level compatibility configured", scope)
}

func (s *State) level(subject string) Level {
	for _, scope := range scopes(subject) {
		if c, _ := s.configs.get(scope); c[fieldLevel] != nil {
			if level, err := ParseLevel(c.text(fieldLevel)); err == nil {
				return level
			}
		}
	}
	return s.options.Level
}

// nearest returns the config that decides a field for a subject, or nil.
func (s *State) nearest(subject, field string) Config {
	for _, scope := range scopes(subject) {
		if c, _ := s.configs.get(scope); c[field] != nil {
			return c
		}
	}
	return nil
}

// enabled returns the value of a boolean field for a subject.
func (s *State) enabled(subject, field string, byDefault bool) bool {
	if c := s.nearest(subject, field); c != nil {
		return string(c[field]) == "true"
	}
	return byDefault
}

// Configured returns the sorted subjects and contexts that have a config or a mode.
func (s *State) Configured() (scopes []string) {
	add := func(scope string) bool {
		if scope != "" {
			scopes = append(scopes, scope)
		}
		return true
	}
	s.configs.scan(func(scope string, _ Config) bool { return add(scope) })
	s.modes.scan(func(scope string, _ Mode) bool { return add(scope) })
	slices.Sort(scopes)
	return slices.Compact(scopes)
}

// Alias returns the subject for which a subject is an alias, or else the subject itself. No other
// method follows aliases, and the API rejects a deletion through one.
func (s *State) Alias(subject string) string {
	if c, ok := s.configs.get(canonical(subject)); ok && nameOf(subject) != "" {
		if alias := c.text(fieldAlias); alias != "" {
			return schema.Qualify(subject, alias)
		}
	}
	return subject
}

// SetConfig returns the records that change the fields of a config that are not null.
func (s *State) SetConfig(scope string, change Config) ([]Record, error) {
	scope, change = canonical(scope), merge(change)
	if err := checkScope(scope); err != nil {
		return nil, err
	} else if err := checkConfig(scope, change); err != nil {
		return nil, err
	} else if err := s.checkWritable(scope); err != nil {
		return nil, err
	}
	for _, field := range []string{fieldDefaultRules, fieldOverrideRules} {
		if err := contract.Validate(change[field]); err != nil && s.effectiveMode(scope) != Import {
			return nil, Errorf(CodeInvalidRuleSet, "invalid %s: %v", field, err)
		}
	}
	old, _ := s.configs.get(scope)
	value := merge(change, old)
	if bytes.Equal(encode(value), encode(old)) {
		return nil, nil
	} else if scope != "" {
		value["subject"] = encode(scope)
	}
	return s.put(key{Type: keyConfig, Subject: scope}, value), nil
}

// checkConfig also corrects the case of the level.
func checkConfig(scope string, c Config) error {
	if len(c) == 0 {
		return Errorf(CodeInvalidLevel, `the config has no known field; set one, such as `+
			`{"compatibility": "BACKWARD"}`)
	}
	for _, field := range configFields() {
		if value := c[field.name]; value != nil && !bytes.ContainsAny(value[:1], field.starts) {
			return Errorf(CodeInvalidLevel, "the config's field %s has the wrong type: %.40s",
				field.name, value)
		}
	}
	if c[fieldLevel] != nil {
		level, err := ParseLevel(c.text(fieldLevel))
		if err != nil {
			return err
		}
		c[fieldLevel] = encode(level)
	}
	if alias := c.text(fieldAlias); alias != "" {
		if nameOf(scope) == "" {
			return Errorf(CodeInvalidSubject, "only a subject can have an alias")
		}
		return checkSubject(alias)
	}
	return nil
}

// DeleteConfig returns a config and the records that delete it.
func (s *State) DeleteConfig(scope string) (Config, []Record, error) {
	scope = canonical(scope)
	old, err := s.Config(scope, false)
	if err != nil {
		return nil, nil, subjectNotFound(scope)
	} else if err := s.checkWritable(scope); err != nil {
		return nil, nil, err
	}
	return old, s.put(key{Type: keyConfig, Subject: scope}, nil), nil
}
