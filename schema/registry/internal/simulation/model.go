package simulation

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"odradek/client/gateway"
	"odradek/schema/registry/state"
)

// schemaText returns a schema as the registry prints it. Only its type affects compatibility.
func schemaText(valueType string, variant int) string {
	return fmt.Sprintf(`{"type":"record","name":"R","doc":"%d","fields":[{"name":"v","type":"%s"}]}`,
		variant, valueType)
}

func canRead(reader, writer string) bool {
	valueType := func(text string) string { return text[strings.LastIndex(text, ":"):] }
	return valueType(reader) == valueType(writer) ||
		strings.Contains(reader, `"long"`) && strings.Contains(writer, `"int"`)
}

// model is the content of one topic.
type model struct {
	versions map[string][]modelVersion // by subject, ascending
	levels   map[string]string
}

type modelVersion struct {
	Version, ID int
	Schema      string
	Deleted     bool
}

func newModel() *model {
	return &model{versions: map[string][]modelVersion{}, levels: map[string]string{}}
}

// apply applies a committed record, and checks it if it adds a version.
func (m *model) apply(r *run, record gateway.Record) {
	var key struct {
		KeyType, Subject string
		Version          int
	}
	var value struct {
		modelVersion
		CompatibilityLevel string
	}
	if json.Unmarshal(record.Key, &key) != nil ||
		record.Value != nil && key.KeyType != "NOOP" && json.Unmarshal(record.Value, &value) != nil {
		r.fail(ruleReplay, "the record %s %s is not JSON", record.Key, record.Value)
	}
	versions := m.versions[key.Subject]
	switch key.KeyType {
	case "CONFIG":
		m.levels[key.Subject] = value.CompatibilityLevel
	case "DELETE_SUBJECT":
		for i := range versions {
			versions[i].Deleted = versions[i].Deleted || versions[i].Version <= value.Version
		}
	case "SCHEMA":
		if record.Value != nil && !value.Deleted {
			m.checkNew(r, key.Subject, value.modelVersion)
		}
		versions = slices.DeleteFunc(versions,
			func(v modelVersion) bool { return v.Version == key.Version })
		if record.Value != nil {
			r.observe(key.Subject, value.ID, value.Schema)
			versions = append(versions, value.modelVersion)
		}
		slices.SortFunc(versions, func(a, b modelVersion) int { return a.Version - b.Version })
		m.versions[key.Subject] = versions
	}
}

func (m *model) checkNew(r *run, subject string, added modelVersion) {
	level, checked := m.levels[subject], false
	for _, old := range slices.Backward(m.versions[subject]) {
		if old.Version >= added.Version {
			r.fail(ruleVersions, "subject %s got version %d after %d",
				subject, added.Version, old.Version)
		}
		if old.Deleted {
			continue
		} else if old.Schema == added.Schema {
			r.fail(ruleChecked, "version %d of %s repeats version %d",
				added.Version, subject, old.Version)
		}
		if level == "NONE" || checked && level != "FULL_TRANSITIVE" {
			continue
		}
		checked = true
		if level != "FORWARD" && !canRead(added.Schema, old.Schema) ||
			level != "BACKWARD" && level != "" && !canRead(old.Schema, added.Schema) {
			r.fail(ruleChecked, "version %d of %s is incompatible with version %d under %q",
				added.Version, subject, old.Version, level)
		}
	}
}

// String returns the same text as describe for an equal state.
func (m *model) String() string {
	var text strings.Builder
	for _, subject := range slices.Sorted(maps.Keys(m.versions)) {
		level := m.levels[subject]
		if level == "" {
			level = "BACKWARD"
		}
		for _, v := range m.versions[subject] {
			fmt.Fprintf(&text, "%s %q %v\n", subject, level, v)
		}
	}
	return text.String()
}

func describe(s *state.State) string {
	var text strings.Builder
	for _, v := range s.Schemas(state.Filter{Prefix: ":*:", Deleted: true}) {
		config, _ := s.Config(v.Subject, true)
		fmt.Fprintf(&text, "%s %s %v\n", v.Subject, config["compatibilityLevel"],
			modelVersion{v.Version.Version, v.ID, v.Text, v.Deleted})
	}
	return text.String()
}
