package mirror

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/connect"
)

const (
	defaultPolicy  = javaPackage + "DefaultReplicationPolicy"
	identityPolicy = javaPackage + "IdentityReplicationPolicy"
)

var commonSettings = []connect.Setting{
	{Name: "source.cluster.alias", Default: "source", Doc: "Name of the source cluster."},
	{Name: "target.cluster.alias", Default: "target", Doc: "Name of the worker's cluster."},
	{Name: "replication.policy.class", Type: connect.Class, Default: defaultPolicy,
		Values: []string{defaultPolicy, identityPolicy},
		Doc:    "Whether target topics are prefixed with the source alias or keep their names."},
	{Name: "replication.policy.separator", Default: ".", Doc: "Text between alias and topic."},
	{Name: "topics", Type: connect.List, Default: ".*", Doc: "Patterns of the topics to mirror."},
	{Name: "topics.exclude", Type: connect.List,
		Default: `mm2.*\.internal,.*\.replica,__.*,.*connect.*-(configs?|offsets.*|status)`,
		Doc:     "Patterns of the topics to leave out."},
	{Name: "admin.timeout.ms", Type: connect.Long, Default: "60000",
		Doc: "Timeout of one refresh or synchronization."},
	{Name: "offset-syncs.topic.location", Default: "target", Values: []string{"target"},
		Doc: "Cluster that stores the offset maps."},
}

var sourceSettings = slices.Concat([]connect.Setting{
	{Name: "replication.factor", Type: connect.Short, Default: "-1",
		Doc: "Replication factor of new topics; -1 is the broker's default."},
	{Name: "offset-syncs.topic.replication.factor", Type: connect.Short, Default: "-1",
		Doc: "Replication factor of the offset map topic."},
	{Name: "offset.lag.max", Type: connect.Long, Default: "100",
		Doc: "Number of records that a translated offset may repeat."},
	{Name: "config.properties.exclude", Type: connect.List,
		Default: `.*\.replication\.throttled\.replicas,message\.timestamp\..*,` +
			`unclean\.leader\.election\.enable,min\.insync\.replicas`,
		Doc: "Patterns of the topic settings that are not copied."},
	{Name: "use.defaults.from", Default: "target", Values: []string{"target"},
		Doc: "Cluster whose defaults apply to settings that a topic does not override."},
	{Name: "sync.topic.acls.enabled", Type: connect.Boolean, Default: "false",
		Values: []string{"false"}, Doc: "ACLs are not copied."},
	{Name: "source.consumer.isolation.level", Default: "read_committed",
		Values: []string{"read_committed"}, Doc: "Only committed records are copied."},
	{Name: "source.consumer.fetch.max.bytes", Type: connect.Int, Default: "1048576",
		Doc: "Size of a fetch from one broker. Raise it for a link with high latency."},
},
	scheduleSettings("refresh.topics", "true", "look for new topics and partitions"),
	scheduleSettings("sync.topic.configs", "true", "copy changed topic settings"),
)

var checkpointSettings = slices.Concat([]connect.Setting{
	{Name: "groups", Type: connect.List, Default: ".*", Doc: "Patterns of the groups to translate."},
	{Name: "groups.exclude", Type: connect.List, Default: "console-consumer-.*,connect-.*,__.*",
		Doc: "Patterns of the groups to leave out."},
	{Name: "checkpoints.topic.replication.factor", Type: connect.Short, Default: "-1",
		Doc: "Replication factor of the checkpoint topic."},
},
	scheduleSettings("refresh.groups", "true", "look for new groups"),
	scheduleSettings("emit.checkpoints", "true", "write translated offsets to the checkpoint topic"),
	scheduleSettings("sync.group.offsets", "false", "commit translated offsets for inactive groups"),
)

func scheduleSettings(name, enabled, action string) []connect.Setting {
	return []connect.Setting{
		{Name: name + ".enabled", Type: connect.Boolean, Default: enabled,
			Doc: "Whether to " + action + "."},
		{Name: name + ".interval.seconds", Type: connect.Int, Default: "10",
			Doc: "How often to " + action + "."},
	}
}

// schedule times a periodic action, which is first due immediately.
type schedule struct {
	enabled  bool
	interval time.Duration
	next     time.Time
}

func newSchedule(c connect.Config, name string) schedule {
	return schedule{enabled: c.Bool(name + ".enabled"),
		interval: time.Duration(c.Int(name+".interval.seconds")) * time.Second}
}

// due reports whether to run the action now, and if so starts the next interval.
func (s *schedule) due() bool {
	now := time.Now()
	if !s.enabled || now.Before(s.next) {
		return false
	}
	s.next = now.Add(s.interval)
	return true
}

var topicCharacters = regexp.MustCompile(`^[a-zA-Z0-9._-]+$`)

func validate(c connect.Config, settings []connect.Setting) error {
	var problems []error
	for _, s := range settings {
		if message := checkSetting(c, s); message != "" {
			problems = append(problems, &connect.SettingError{Name: s.Name, Message: message})
		}
	}
	return errors.Join(problems...)
}

// checkSetting returns an error message for an invalid setting, or "".
func checkSetting(c connect.Config, s connect.Setting) string {
	value, alias := c.String(s.Name), strings.HasSuffix(s.Name, ".alias")
	switch {
	case (alias || s.Name == "replication.policy.separator") && !topicCharacters.MatchString(value):
		return "must consist of letters, digits, '.', '_' and '-'"
	case alias && strings.Contains(value, c.String("replication.policy.separator")):
		return "must not contain replication.policy.separator, or cycles cannot be detected"
	case s.Name == "target.cluster.alias" && value == c.String("source.cluster.alias"):
		return "must differ from source.cluster.alias"
	case s.Type == connect.List:
		if _, err := compilePatterns(c.List(s.Name)); err != nil {
			return "must be a list of regular expressions in RE2 syntax, which has no lookaround"
		}
	case s.Name == "offset.lag.max":
		if c.Int64(s.Name) < 0 {
			return "must not be negative"
		}
	case s.Type == connect.Short && c.Int(s.Name) < 1 && c.Int(s.Name) != -1:
		return "must be positive, or -1 for the broker's default"
	case (s.Type == connect.Int || s.Type == connect.Long) && c.Int64(s.Name) < 1:
		return "must be positive"
	}
	return ""
}
