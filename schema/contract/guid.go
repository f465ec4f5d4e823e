package contract

import (
	"maps"
	"slices"

	"odradek/schema"
)

// ruleMembers has the members of a rule that enter a GUID as text, in order.
var ruleMembers = []string{
	"name", "doc", "kind", "mode", "type", "tags", "params", "expr", "onSuccess", "onFailure",
}

// AppendGUIDInput appends what Confluent's registry hashes of a definition's metadata and rules.
// Records can name their schema by that hash.
func AppendGUIDInput(dst []byte, d schema.Definition) []byte {
	const present = 1
	if metadata := parse(d.Metadata); metadata != nil {
		dst = append(dst, present)
		dst = appendTexts(dst, metadata["tags"], metadata["properties"], metadata["sensitive"])
	}
	ruleSet := parse(d.RuleSet)
	if ruleSet == nil {
		return dst
	}
	dst = append(dst, present)
	for _, rule := range rulesIn(ruleSet, phases...) {
		for _, name := range ruleMembers {
			dst = appendTexts(dst, rule[name])
		}
		if rule["disabled"] == true {
			dst = append(dst, present)
		}
	}
	return appendTexts(dst, ruleSet["enableAt"])
}

// appendTexts appends all names and scalars within the values, without separators.
func appendTexts(dst []byte, values ...any) []byte {
	for _, value := range values {
		switch value := value.(type) {
		case object:
			for _, name := range slices.Sorted(maps.Keys(value)) {
				dst = appendTexts(dst, name, value[name])
			}
		case []any:
			dst = appendTexts(dst, value...)
		default:
			dst = append(dst, text(value)...)
		}
	}
	return dst
}
