package topics

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// retentionDefault is Kafka's default retention.ms.
const retentionDefault = 7 * 24 * time.Hour

// ErrConfig is wrapped by errors about an internal topic whose configs can corrupt results.
const ErrConfig gateway.PermanentError = "unsafe topic config"

// Configs holds the settings of the topics that the engine depends on.
type Configs struct {
	// Warnings lists the problems that do not stop the application.
	Warnings []string

	described []string // the topics in policies
	policies  map[string]policy
}

// policy is what a topic's configs let the broker do to its records.
type policy struct {
	compacts, expires, replacesTimestamps bool
	tombstoneMillis                       int64
}

// purpose is what a topic is used for, as far as its configs matter.
type purpose int

const (
	userTopic purpose = iota
	globalTopic
	stateTopic // a changelog, or the manifest's topic
	repartitionTopic
)

// TombstoneMillis returns the delete.retention.ms of a store's topic or a table's input, or the
// default if the application may not describe the topic's configs.
func (c Configs) TombstoneMillis(topic string) int64 {
	if p, known := c.policies[topic]; known {
		return p.tombstoneMillis
	}
	return gateway.TombstoneMillisDefault
}

// CheckConfigs reports whether the settings in set.Configs are out of date, so that Run must be
// called again. It does not repeat the requests that Run was not authorized to make.
func (s Setup) CheckConfigs(set *Set) (changed bool, err error) {
	current, err := s.readConfigs(set.Configs.described)
	return err == nil && !maps.Equal(current.policies, set.Configs.policies), err
}

// loadConfigs reads and checks the settings of the topics in set, all of which exist.
func (s Setup) loadConfigs(set *Set) (err error) {
	set.Configs, err = s.readConfigs(slices.DeleteFunc(slices.Clone(set.names),
		func(name string) bool { return s.purposeOf(name) == userTopic && !s.Graph.FillsTable(name) }))
	return err
}

func (s Setup) readConfigs(names []string) (Configs, error) {
	c := Configs{policies: map[string]policy{}}
	if err := c.describe(s.Gateway, names); err != nil {
		return Configs{}, err
	}
	var denied []string
	var errs []error
	for _, name := range names {
		p, known := c.policies[name]
		switch use := s.purposeOf(name); {
		case use == userTopic: // only its tombstone retention matters
		case !known:
			denied = append(denied, name)
		case use != globalTopic:
			errs = append(errs, p.check(name, use))
		}
	}
	if denied != nil {
		c.Warnings = append(c.Warnings, "cannot check the cleanup policy and tombstone retention of "+
			strings.Join(denied, ", ")+", so the defaults are assumed; allow the operation "+
			"DescribeConfigs on these topics")
	}
	return c, errors.Join(errs...)
}

// describe adds the policies of those topics whose configs the application may describe.
func (c *Configs) describe(admin gateway.Admin, names []string) error {
	all, err := admin.DescribeConfigs(names)
	if !errors.Is(err, gateway.ErrAuthorization) {
		for i, configs := range all {
			c.described, c.policies[names[i]] = append(c.described, names[i]), policyOf(configs)
		}
		return err
	}
	if len(names) == 1 {
		return nil
	}
	for _, name := range names {
		if err := c.describe(admin, []string{name}); err != nil {
			return err
		}
	}
	return nil
}

func policyOf(configs []gateway.TopicConfig) policy {
	p := policy{tombstoneMillis: gateway.TombstoneMillisDefault}
	var deletes, limited bool
	for _, c := range configs {
		number, err := strconv.ParseInt(c.Value, 10, 64)
		switch c.Name {
		case "cleanup.policy":
			p.compacts, deletes = strings.Contains(c.Value, "compact"), strings.Contains(c.Value, "delete")
		case "retention.ms", "retention.bytes":
			limited = limited || number >= 0
		case "message.timestamp.type":
			p.replacesTimestamps = c.Value == "LogAppendTime"
		case "delete.retention.ms":
			if err == nil {
				p.tombstoneMillis = number
			}
		}
	}
	p.expires = deletes && limited
	return p
}

// check returns an error if the policy is unsafe for an internal topic. The application does not
// correct the topic itself, because that needs the permission AlterConfigs.
func (p policy) check(name string, use purpose) error {
	var causes, fixes []string
	switch {
	case use == stateTopic && p.expires:
		causes, fixes = []string{"retention deletes its records"}, []string{"cleanup.policy=compact"}
	case use == repartitionTopic && (p.expires || p.compacts):
		causes = []string{"retention or compaction can delete its records before they are processed"}
		fixes = []string{"cleanup.policy=delete", "retention.ms=-1", "retention.bytes=-1"}
	}
	if p.replacesTimestamps {
		causes = append(causes, "LogAppendTime replaces its event times")
		fixes = append(fixes, "message.timestamp.type=CreateTime")
	}
	if fixes == nil {
		return nil
	}
	return fmt.Errorf("%w: internal topic %q: %s; run `%s`",
		ErrConfig, name, strings.Join(causes, ", and "), alterCommand(name, fixes...))
}

func alterCommand(topic string, settings ...string) string {
	return "odradek configs alter topic " + topic + " " + strings.Join(settings, " ")
}

func (s Setup) purposeOf(name string) purpose {
	repartition := func(t *graph.Topic) bool { return t.Repartition && t.Name == name }
	changelog := func(store *graph.Store) bool { return !store.Global && store.Changelog == name }
	switch {
	case slices.ContainsFunc(s.Graph.Topics, repartition):
		return repartitionTopic
	case name == manifest.LogTopic(s.Graph.Application),
		slices.ContainsFunc(s.Graph.Stores, changelog):
		return stateTopic
	case restores(s.Graph.Globals, name):
		return globalTopic
	}
	return userTopic
}

// configs returns the settings with which a topic is created.
func (s Setup) configs(name string) []gateway.TopicConfig {
	number := func(name string, value int64) gateway.TopicConfig {
		return gateway.TopicConfig{Name: name, Value: strconv.FormatInt(value, 10)}
	}
	internal := manifest.InternalConfigs()
	compact := gateway.TopicConfig{Name: "cleanup.policy", Value: "compact"}
	asTable, asStream := s.readers(name)
	use := s.purposeOf(name)
	readAsTable := asTable || use == globalTopic
	switch {
	case use == repartitionTopic:
		return append(internal, gateway.TopicConfig{Name: "cleanup.policy", Value: "delete"},
			number("retention.ms", -1), number("retention.bytes", -1))
	case use == stateTopic:
		return append(internal, compact, number("delete.retention.ms", gateway.TombstoneMillisDefault))
	case readAsTable && !asStream:
		return []gateway.TopicConfig{compact}
	case readAsTable || s.Graph.HoldsTable(name):
		// A stream needs every record, so keep each one for as long as retention would.
		return []gateway.TopicConfig{compact,
			number("min.compaction.lag.ms", retentionDefault.Milliseconds())}
	}
	return nil
}

// readers reports whether a topic's records go directly into a table, and into any other step.
func (s Setup) readers(name string) (asTable, asStream bool) {
	for _, sub := range s.Graph.Subtopologies {
		for _, n := range sub.Nodes {
			if n.ForRelay {
				continue
			}
			source := func(p *graph.Node) bool {
				return p.Reads != nil && cmp.Or(p.Reads.Relays, p.Reads).Name == name && n.ReadsDirectly(p)
			}
			if slices.ContainsFunc(sub.Nodes, source) {
				asTable, asStream = asTable || n.Kind == "ToTable", asStream || n.Kind != "ToTable"
			}
		}
	}
	return asTable, asStream
}
