package statetopic

import (
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/wiretag"
)

// Setting is the topic config that overrides the Kind that a topic's name implies.
const Setting = "state.kind"

// Kind is what a state topic holds. It is empty for any other topic.
type Kind string

// The kinds of state topics.
const (
	Offsets          Kind = "offsets"
	Transactions     Kind = "transactions"
	Queues           Kind = "queues"
	Metadata         Kind = "metadata"
	RemoteIndex      Kind = "remote-index"
	Schemas          Kind = "schemas"
	SchemaIDs        Kind = "schema-ids"
	ConnectorConfigs Kind = "connector-configs"
	ConnectorOffsets Kind = "connector-offsets"
	ConnectorStatus  Kind = "connector-status"
	StreamManifest   Kind = "stream-manifest"
	Changelog        Kind = "changelog"
	Repartition      Kind = "repartition"
)

// None is the value of Setting for a user's topic that is only named like a state topic.
const None = "none"

// The default names of state topics, and the suffixes of derived names.
const (
	SchemasTopic      = "_schemas"
	SchemaIDsSuffix   = "_ids"
	OffsetMapsTopic   = "mm2-offset-maps.internal"
	ManifestSuffix    = "-streams-manifest"
	ChangelogSuffix   = "-changelog"
	RepartitionSuffix = "-repartition"
)

type entry struct {
	kind     Kind
	matches  func(name string) bool
	contents string
	// broker is set if the brokers own the topic, and transient if a restore has no use for it.
	broker, transient bool
}

//tidy:allow package-variable a read-only table
var list = []entry{
	{kind: Offsets, matches: named(kafka.ConsumerOffsetsTopic), broker: true,
		contents: "the committed offsets of all groups"},
	{kind: Queues, matches: named(kafka.ShareGroupStateTopic), broker: true,
		contents: "the delivery state of all queues"},
	{kind: Transactions, matches: named(kafka.TransactionStateTopic), broker: true, transient: true,
		contents: "the state of all transactions"},
	{kind: Metadata, matches: named(kafka.MetadataTopic), broker: true, transient: true,
		contents: "the cluster's metadata"},
	{kind: RemoteIndex, matches: named("__remote_log_metadata"), broker: true, transient: true,
		contents: "the index of tiered storage"},
	{kind: Schemas, matches: named(SchemasTopic), contents: "the schemas of a registry"},
	{kind: SchemaIDs, matches: named(SchemasTopic + SchemaIDsSuffix),
		contents: "the highest schema IDs of a registry"},
	{kind: ConnectorConfigs, matches: connect(`(run-)?configs`), contents: "the state of connectors"},
	{kind: ConnectorOffsets, matches: connect(`offsets|run-offsets(-.+)?`),
		contents: "the state of connectors"},
	{kind: ConnectorOffsets, matches: named(OffsetMapsTopic), contents: "the state of connectors"},
	{kind: ConnectorStatus, matches: connect(`(run-)?status`), contents: "the state of connectors"},
	{kind: StreamManifest, matches: endingIn(ManifestSuffix),
		contents: "the topology of a streams application"},
	{kind: Changelog, matches: ofApplication(ChangelogSuffix),
		contents: "a store of a streams application"},
	{kind: Repartition, matches: ofApplication(RepartitionSuffix),
		contents: "the records between two steps of a streams application"},
}

func named(topic string) func(string) bool {
	return func(name string) bool { return name == topic }
}

func endingIn(suffix string) func(string) bool {
	return func(name string) bool { return name != suffix && strings.HasSuffix(name, suffix) }
}

// ofApplication matches APPLICATION-NAME followed by a suffix.
func ofApplication(suffix string) func(string) bool {
	return func(name string) bool {
		stem, found := strings.CutSuffix(name, suffix)
		return found && strings.Contains(stem, "-")
	}
}

// connect matches the topics of our default groups, and of Kafka Connect's sample configuration.
func connect(ending string) func(string) bool {
	return regexp.MustCompile(`^(odradek-)?connect-(` + ending + `)$`).MatchString
}

// Of returns the kind of a topic. setting is its value of Setting, or "" if it has none.
func Of(name, setting string) Kind {
	var implied entry
	for _, e := range list {
		if e.matches(name) {
			implied = e
			break
		}
	}
	if setting == "" || implied.broker {
		return implied.kind
	}
	if e := Kind(setting).entry(); !e.broker {
		return e.kind
	}
	return ""
}

// Manifests returns the manifest topics of the applications to which a changelog or a repartition
// topic can belong. If none exists, it may be a user's topic, or belong to Kafka Streams.
func Manifests(name string) (topics []string) {
	if kind := Of(name, ""); kind != Changelog && kind != Repartition {
		return nil
	}
	for i, c := range name[:strings.LastIndex(name, "-")] {
		if c == '-' {
			topics = append(topics, name[:i]+ManifestSuffix)
		}
	}
	return topics
}

// SettingValues returns the valid values of Setting.
func SettingValues() []string {
	values := []string{None}
	for _, e := range list {
		if !e.broker && !slices.Contains(values, string(e.kind)) {
			values = append(values, string(e.kind))
		}
	}
	return values
}

func (k Kind) entry() entry {
	for _, e := range list {
		if e.kind == k {
			return e
		}
	}
	return entry{}
}

// Contents describes what the topic stores.
func (k Kind) Contents() string { return k.entry().contents }

// IsBrokers reports whether the brokers create the topic and keep their own state in it.
func (k Kind) IsBrokers() bool { return k.entry().broker }

// IsBackedUp reports whether a restore needs the topic.
func (k Kind) IsBackedUp() bool { return k != "" && !k.entry().transient }

// Mark requests Setting for a new topic, unless its name implies the kind. It uses a tagged field,
// because Apache Kafka rejects the config.
func Mark(topic *kmsg.CreateTopicsRequestTopic, k Kind) {
	if k != "" && k != Of(topic.Topic, "") {
		topic.UnknownTags.Set(wiretag.StateKind, []byte(k))
	}
}

// Marked returns the valid kind that Mark has added to a topic, or "".
func Marked(topic *kmsg.CreateTopicsRequestTopic) Kind {
	value, _ := wiretag.Read(&topic.UnknownTags, wiretag.StateKind)
	return Of("", string(value))
}
