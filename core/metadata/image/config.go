package image

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

// Resource identifies the owner of a configuration.
type Resource struct {
	Type record.ResourceType
	// Name is a topic name, group ID or broker ID. A broker resource with an empty name holds the
	// cluster-wide defaults.
	Name string
}

// TopicResource returns the resource for a topic's configuration.
func TopicResource(name string) Resource { return Resource{record.TopicResource, name} }

// BrokerResource returns the resource for one broker's configuration.
func BrokerResource(id kafka.BrokerID) Resource {
	return Resource{record.BrokerResource, strconv.Itoa(int(id))}
}

// GroupResource returns the resource for a group's configuration.
func GroupResource(name string) Resource { return Resource{record.GroupResource, name} }

// ClusterResource returns the resource for the cluster-wide broker defaults.
func ClusterResource() Resource { return Resource{Type: record.BrokerResource} }

// Compare orders by type, then name.
func (r Resource) Compare(other Resource) int {
	if order := cmp.Compare(r.Type, other.Type); order != 0 {
		return order
	}
	return strings.Compare(r.Name, other.Name)
}

// Entry is a configuration key and its value.
type Entry struct {
	Name  string
	Value string
}

// Config holds the keys that are explicitly set for a resource, without defaults. The zero value is
// empty.
type Config struct {
	// Invariant: entries are sorted by name, without duplicates.
	entries []Entry
}

// Entries returns all entries, sorted by name.
func (c *Config) Entries() []Entry { return c.entries }

// Get returns the value of a key, and reports whether it is set.
func (c *Config) Get(name string) (value string, ok bool) {
	at, found := c.find(name)
	if !found {
		return "", false
	}
	return c.entries[at].Value, true
}

// tiered returns 1 if a topic's configuration enables tiered storage, and otherwise 0.
func (c *Config) tiered() int {
	if config.IsTiered(c) {
		return 1
	}
	return 0
}

func (c *Config) find(name string) (at int, found bool) {
	return slices.BinarySearchFunc(c.entries, name,
		func(e Entry, name string) int { return strings.Compare(e.Name, name) })
}

// With returns a copy of the configuration with one key set, or removed if value is nil.
func (c *Config) With(name string, value *string) *Config {
	at, found := c.find(name)
	next := slices.Clone(c.entries)
	switch {
	case value == nil && found:
		next = slices.Delete(next, at, at+1)
	case value == nil:
		return c
	case found:
		next[at].Value = *value
	default:
		next = slices.Insert(next, at, Entry{name, *value})
	}
	return &Config{next}
}
