package connectapi

import "strings"

// IgnoredGroup is the group in which a Validation lists the given settings that have no effect.
const IgnoredGroup = "Ignored"

// Ignored returns the names of the given settings that have no effect.
func (v Validation) Ignored() (names []string) {
	for _, c := range v.Configs {
		if group := c.Definition.Group; group != nil && *group == IgnoredGroup {
			names = append(names, c.Definition.Name)
		}
	}
	return names
}

// IgnoredNotice returns the message about settings without effect, or "" if there are none.
func IgnoredNotice(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "these settings have no effect here: " + strings.Join(names, ", ")
}

// AppendList adds a sentence such as "Aliases: a, b." to a description, unless items is empty.
func AppendList(description, label string, items []string) string {
	if len(items) == 0 {
		return description
	}
	return strings.TrimSpace(description + " " + label + ": " + strings.Join(items, ", ") + ".")
}
