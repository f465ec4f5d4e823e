package mirror

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/connect"
	"odradek/core/protocol/statetopic"
)

const (
	defaultPolicy       = javaPackage + "DefaultReplicationPolicy"
	unidentifiedSetting = "unidentified.copies"
)

// policies are the values of replication.policy.class. All but the first keep topic names.
var policies = []string{defaultPolicy, javaPackage + "IdentityReplicationPolicy",
	"io.strimzi.kafka.connect.mirror.IdentityReplicationPolicy",
	"com.amazonaws.kafka.samples.CustomMM2ReplicationPolicy"}

var commonSettings = append([]connect.Setting{
	{Name: "source.cluster.alias", Default: "source", Doc: "Name of the source cluster."},
	{Name: "target.cluster.alias", Default: "target",
		Doc: "Name of the worker's cluster, which is always the target. The connection settings " +
			"of the target are used only to check that."},
	{Name: "admin.timeout.ms", Type: connect.Long, Default: "60000",
		Doc: "Timeout of one refresh or synchronization."},
}, clientSettings(targetPrefixes)...)

// linkSettings belong to the connectors that read the source cluster.
var linkSettings = append([]connect.Setting{
	{Name: "enabled", Type: connect.Boolean, Default: "true", Doc: "Whether to do anything."},
	{Name: "replication.policy.class", Type: connect.Class, Default: defaultPolicy, Values: policies,
		Doc: "Whether target topics are prefixed with the source alias or keep their names. With a " +
			"prefix, a topic that has the target's alias among its prefixes is not copied. " +
			"Without one, each copy gains the headers __mirror.origin and __mirror.hop, about 85 " +
			"bytes, and is not copied to a partition that has had it."},
	{Name: "replication.policy.separator", Default: ".",
		Doc: "The text between the alias and the topic. If it and the source alias are empty, " +
			"topics keep their names."},
	{Name: "replication.policy.internal.topic.separator.enabled", Type: connect.Boolean,
		Default: "true", Doc: "Whether the checkpoint topic's name uses that separator."},
	{Name: "topics", Type: connect.List, Default: ".*",
		Doc: "RE2 patterns that match the whole names of the topics to mirror. Another worker " +
			"group's topics are copied only if they are named literally, or already have a " +
			"prefixed mirror. They are recognized as three compacted topics whose names differ " +
			"only in config, offset and status, so exclude any with other names. If topics keep " +
			"their names, the target's own state topics must also be named literally: _schemas, a " +
			"topic with state.kind, and those of a stream application. The target's own schemas " +
			"are never overwritten."},
	{Name: "topics.exclude", Aliases: []string{"topics.blacklist"}, Type: connect.List,
		Default: `mm2.*\.internal,.*\.replica,__.*`,
		Doc: "Patterns of the topics to leave out. Internal topics are always left out: __*, names " +
			"that start with a dot, mm2*.internal, *.checkpoints.internal, and the topics of this " +
			"worker group and the default groups."},
	{Name: "heartbeats.replication.enabled", Type: connect.Boolean, Default: "true",
		Doc: "Whether to mirror heartbeat topics that are not in topics."},
}, clientSettings(sourcePrefixes)...)

var sourceSettings = slices.Concat([]connect.Setting{
	{Name: "replication.factor", Type: connect.Short, Default: "-1",
		Doc: "Replication factor of new topics; -1 is the broker's default."},
	{Name: "offset-syncs.topic.replication.factor", Type: connect.Short, Default: "-1",
		Doc: "Replication factor of the target's mm2-offset-maps.internal, which stores the " +
			"offset maps. Java's checkpoint connector cannot read that topic."},
	{Name: "offset.lag.max", Type: connect.Long, Default: "100",
		Doc: "The number of records that a translated offset may repeat. A group that lags far " +
			"behind can repeat a few percent of its lag. A group inside the last transactions " +
			"before a worker's crash repeats those transactions."},
	{Name: "config.properties.exclude", Aliases: []string{"config.properties.blacklist"},
		Type: connect.List,
		Doc: "Patterns of the topic settings that are not copied. A source topic's other " +
			"overrides are copied, and are removed from the target when the source removes them. " +
			"To tier only the target's topics, append remote.storage.enable and their retention " +
			"settings. state.kind and compressed.batch.validation are never copied.",
		Default: `.*\.replication\.throttled\.replicas,message\.timestamp\..*,` +
			`unclean\.leader\.election\.enable,min\.insync\.replicas`},
	{Name: "use.defaults.from", Values: []string{"target", "source"},
		Doc: "Cluster whose defaults apply to settings that a topic does not override. If it is " +
			"not set, cleanup.policy, retention.ms, retention.bytes, delete.retention.ms, " +
			"min.compaction.lag.ms and a tiered topic's local retention come from the source, and " +
			"the others from the target. An existing target topic then keeps a longer retention, and " +
			"any target topic a larger default for retention.bytes."},
	{Name: "preserve.timestamps", Type: connect.Boolean, Default: "true",
		Doc: "Whether target topics must accept and keep the source's timestamps. They then get " +
			"CreateTime, and limits that admit those timestamps. A topic's own overrides are " +
			"kept: LogAppendTime replaces the timestamps, and a record older than " +
			"message.timestamp.before.max.ms stops the topic."},
	{Name: unidentifiedSetting, Default: string(policyFail),
		Values: []string{string(policyFail), string(policySkip), string(policyForward)},
		Doc: "What to do with a record that may be a copy from the target, or derived from one. " +
			"This applies if topics keep their names, and the source does not list the record's " +
			"transactional ID, or the record names only a cluster ID that both clusters have. " +
			"With fail, the partition stops. Use skip if no transactional " +
			"application passes headers on. With copy in both directions, records can circulate " +
			"forever."},
	{Name: "source.schemas.topic", Default: statetopic.SchemasTopic,
		Doc: "The topic of the source's schema registry. A copy whose schema ID has another " +
			"meaning in the target gains the header __key_schema_id.origin or " +
			"__value_schema_id.origin, about 55 bytes. If this setting or target.schemas.topic is " +
			"empty, or the topic does not exist yet or may not be read, IDs are not compared, and " +
			"all readers need the source's registry or its imported context."},
	{Name: "target.schemas.topic", Default: statetopic.SchemasTopic,
		Doc: "The topic of the target's schema registry, which the mirror must be allowed to read. " +
			"A topic stops if its records would overwrite the target's own schemas."},
	{Name: javaOffsetsSetting, Type: connect.List,
		Doc: "Target topics with the offsets of a Java MirrorMaker to continue from; by default " +
			"connect-offsets and mm2-offsets.ALIAS.internal. For a connector on Java workers, " +
			"keep its name and set this to their offset.storage.topic. A consumer group before " +
			"Java's offset keeps its target offset, or starts at the earliest copy."},
	{Name: javaGroupSetting,
		Doc: "The worker group of the Java MirrorMaker that this connector replaces. Nothing is " +
			"copied while it has members."},
},
	consumerSettings(consumerPrefixes[0]), consumerSettings(consumerPrefixes[1]),
	scheduleSettings("refresh.topics", "true", "look for new topics and partitions"),
	scheduleSettings("sync.topic.configs", "true", "copy changed topic settings"),
)

var checkpointSettings = slices.Concat([]connect.Setting{
	{Name: "groups", Type: connect.List, Default: ".*", Doc: "Patterns of the groups to translate."},
	{Name: "groups.exclude", Aliases: []string{"groups.blacklist"}, Type: connect.List,
		Default: "console-consumer-.*,connect-.*,__.*", Doc: "Patterns of the groups to leave out."},
	{Name: "checkpoints.topic.replication.factor", Type: connect.Short, Default: "-1",
		Doc: "Replication factor of the checkpoint topic, such as east.checkpoints.internal for " +
			"the source east. It has MirrorMaker's format."},
},
	scheduleSettings("refresh.groups", "true", "look for new groups"),
	scheduleSettings("emit.checkpoints", "true", "write translated offsets to the checkpoint topic"),
	scheduleSettings("sync.group.offsets", "false", "commit translated offsets for inactive groups"),
)

var heartbeatSettings = []connect.Setting{
	{Name: "emit.heartbeats.enabled", Type: connect.Boolean, Default: "true",
		Doc: "Whether to write to the topic heartbeats of the worker's cluster. To measure a " +
			"mirror's delay, run this connector in the mirror's source cluster."},
	{Name: "emit.heartbeats.interval.seconds", Type: connect.Int, Default: "1",
		Doc: "How often to write a heartbeat."},
	{Name: "heartbeats.topic.replication.factor", Type: connect.Short, Default: "-1",
		Doc: "Replication factor of the heartbeat topic."},
}

func consumerSettings(prefix string) []connect.Setting {
	return []connect.Setting{
		{Name: prefix + "isolation.level", Default: "read_committed",
			Doc:         "Only committed records are copied.",
			Unsupported: "aborted records cannot be copied; use read_committed"},
		{Name: prefix + "auto.offset.reset", Default: "earliest", Values: []string{"earliest", "latest"},
			Doc: "Where a topic without offsets starts, if it exists when the task starts. With " +
				"latest, a task skips the backlog of each topic in which none of its partitions has " +
				"an offset."},
		{Name: prefix + "fetch.max.bytes", Type: connect.Int, Default: "1048576",
			Doc: "The compressed bytes of a fetch from one broker. Raise it for a link with high " +
				"latency."},
	}
}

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
	interval := time.Duration(c.Int(name+".interval.seconds")) * time.Second
	return schedule{enabled: c.Bool(name+".enabled") && interval > 0, interval: interval}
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
		if s.Name == "replication.policy.class" && !s.Ignored {
			problems = append(problems, checkNaming(c))
		}
		if message := checkSetting(c, s); message != "" {
			problems = append(problems, &connect.SettingError{Name: s.Name, Message: message})
		}
	}
	return errors.Join(problems...)
}

// checkSetting returns an error message for an invalid setting, or "".
func checkSetting(c connect.Config, s connect.Setting) string {
	switch value := c.String(s.Name); {
	case s.Ignored:
	case strings.HasSuffix(s.Name, ".alias") || s.Name == "replication.policy.separator":
		if value != "" && !topicCharacters.MatchString(value) {
			return "must consist of letters, digits, '.', '_' and '-', without quotes"
		}
	case s.Name == sourcePrefixes[0]+bootstrapServers:
		if clientSetting(c, sourcePrefixes, bootstrapServers) == "" {
			return "a value is required"
		}
	case strings.HasSuffix(s.Name, ".interval.seconds"):
		if c.Int(s.Name) == 0 {
			return "must be positive, or negative for never"
		}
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

// checkNaming verifies that cycles can be detected from the prefixes of topics.
func checkNaming(c connect.Config) error {
	if keepsNames(c) {
		return nil
	}
	const source, target = "source.cluster.alias", "target.cluster.alias"
	const separator = "replication.policy.separator"
	for _, name := range []string{source, separator} {
		if c.String(name) == "" {
			return &connect.SettingError{Name: name,
				Message: "must not be empty; to keep topic names, set replication.policy.class=" + policies[1]}
		}
	}
	for _, name := range []string{source, target} {
		if strings.Contains(c.String(name), c.String(separator)) {
			return &connect.SettingError{Name: name,
				Message: "must not contain " + separator + ", or cycles cannot be detected"}
		}
	}
	if c.String(source) == c.String(target) {
		return &connect.SettingError{Name: target, Message: "must differ from " + source}
	}
	return nil
}
