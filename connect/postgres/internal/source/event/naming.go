package event

import (
	"regexp"
	"strings"

	"odradek/connect/internal/avroname"
	"odradek/connect/postgres/internal/source/catalog"
)

var illegalInTopic = regexp.MustCompile(`[^a-zA-Z0-9._-]`)

// TopicName replaces the characters that a topic name cannot have with underscores.
func TopicName(name string) string { return illegalInTopic.ReplaceAllString(name, "_") }

// Naming chooses the names of topics, schemas and fields.
type Naming struct {
	Delimiter       string
	OmitSchema      bool
	Schemas, Fields avroname.Mode
}

func (b *Builder) tableTopic(name catalog.Name) string {
	parts := []string{b.Prefix, name.Schema, name.Table}
	if b.Naming.OmitSchema {
		parts = []string{b.Prefix, name.Table}
	}
	topic := TopicName(strings.Join(parts, b.Naming.Delimiter))
	if other, taken := b.topics[topic]; !taken {
		b.topics[topic] = name
	} else if other != name {
		b.Logger.Warn("two tables share a topic; consumers must tell them apart by source.schema "+
			"and source.table", "topic", topic, "table", name.String(), "other", other.String())
	}
	return topic
}
