package contract

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"odradek/schema"
)

// ErrRule means that a schema has a rule which changes values, for example to mask or encrypt them.
// Viewers such as `odradek consume` do not check rules, because they show the stored values.
var ErrRule = errors.New("this client does not execute rules")

// CheckWrite fails with ErrRule if a writer must transform the values of a schema.
func CheckWrite(v schema.Version) error {
	exempt := func(rule object) bool { return rule["mode"] == "READ" }
	return check(v, "before they are written", exempt, domainRules, encodingRules)
}

// CheckRead fails with ErrRule if a reader must transform the values of a schema. It need not
// decrypt fields, which then stay hidden.
func CheckRead(v schema.Version) error {
	exempt := func(rule object) bool { return rule["mode"] == "WRITE" || rule["type"] == "ENCRYPT" }
	return check(v, "when they are read", exempt, domainRules, encodingRules)
}

// CheckUpgrade fails with ErrRule if values of earlier versions must be transformed to a schema.
func CheckUpgrade(v schema.Version) error {
	exempt := func(rule object) bool { return rule["mode"] == "DOWNGRADE" }
	return check(v, "of earlier versions", exempt, migrationRules)
}

// check skips only the rules that certainly do not apply.
func check(v schema.Version, when string, exempt func(rule object) bool, phases ...string) error {
	ruleSet := parse(v.RuleSet)
	switch ruleSet["enableAt"] {
	case "NONE", "GATEWAY", "SERVER":
		return nil
	}
	for _, rule := range rulesIn(ruleSet, phases...) {
		if rule["disabled"] == true || rule["kind"] == "CONDITION" || exempt(rule) {
			continue
		}
		if selectsNoField(rule, v.Definition) {
			continue
		}
		return fmt.Errorf("the rule %.100q of schema %d transforms values %s, and %w",
			text(rule["name"]), v.ID, when, ErrRule)
	}
	return nil
}

// AddsRule reports whether a rule of d can check or change a value that it does not reach in old,
// which is the same schema with other metadata or rules.
func AddsRule(old, d schema.Definition) bool {
	sameTags := reflect.DeepEqual(parse(old.Metadata)["tags"], parse(d.Metadata)["tags"])
	oldRules := rulesIn(parse(old.RuleSet), domainRules, encodingRules)
	for _, rule := range rulesIn(parse(d.RuleSet), domainRules, encodingRules) {
		if rule["disabled"] == true || selectsNoField(rule, d) {
			continue
		}
		known := slices.ContainsFunc(oldRules, func(r object) bool { return reflect.DeepEqual(r, rule) })
		if !known || (rule["tags"] != nil && !sameTags) {
			return true
		}
	}
	return false
}

var (
	plainTag = regexp.MustCompile(`^[\w.-]+$`)
	// disguise matches the other ways to spell a plain tag: escapes, and Protobuf's adjacent strings.
	disguise = regexp.MustCompile(`\\[uUxX0-7]|[\w.-]["']\s*["']`)
)

// selectsNoField reports whether a rule is for fields with tags that a definition does not mention.
// A registry's default rules reach many such schemas.
func selectsNoField(rule object, d schema.Definition) bool {
	tags := listIn(rule, "tags")
	forFields := rule["type"] == "CEL_FIELD" || rule["type"] == "ENCRYPT"
	if !forFields || len(tags) == 0 || len(d.References) > 0 {
		return false
	}
	source := d.Text + string(d.Metadata)
	return !disguise.MatchString(source) && !slices.ContainsFunc(tags, func(tag any) bool {
		return !plainTag.MatchString(text(tag)) || strings.Contains(source, text(tag))
	})
}

// Validate rejects a rule set in which clients would not find the rules that it was meant to have.
// It would replace the inherited ones.
func Validate(raw json.RawMessage) error {
	ruleSet := parse(raw)
	for _, name := range slices.Sorted(maps.Keys(ruleSet)) {
		rules := len(rulesIn(ruleSet, name))
		switch known := slices.Contains(phases, name); {
		case !known && rules > 0:
			return fmt.Errorf("the rule set has the unknown list %.40q; use one of %q", name, phases)
		case known && (rules == 0 || rules < len(listIn(ruleSet, name))):
			return fmt.Errorf("%s must be an array of objects", name)
		}
	}
	return nil
}
