package event

import (
	"regexp"
	"strings"

	"odradek/connect/internal/convert/mapping"
	"odradek/connect/postgres/internal/source/catalog"
)

var illegalInTopic = regexp.MustCompile(`[^a-zA-Z0-9._-]`)

// TopicName replaces the characters that a topic name cannot have with underscores.
func TopicName(name string) string { return illegalInTopic.ReplaceAllString(name, "_") }

// Naming chooses the names of topics, schemas and fields.
type Naming struct {
	Delimiter       string
	OmitSchema      bool
	Schemas, Fields mapping.NameMode
}

// Topic returns the topic of a table. Different tables can have the same.
func (o *Options) Topic(name catalog.Name) string {
	parts := []string{o.Prefix, name.Schema, name.Table}
	if o.Naming.OmitSchema {
		parts = []string{o.Prefix, name.Table}
	}
	return TopicName(strings.Join(parts, o.Naming.Delimiter))
}
