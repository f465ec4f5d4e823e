package config

import (
	"slices"
	"strings"

	"odradek/core/order"
)

// Type is the type of a setting, numbered as DescribeConfigs does (KIP-569).
type Type int8

// The types of settings.
const (
	Boolean Type = 1
	String  Type = 2
	Int     Type = 3
	Short   Type = 4
	Long    Type = 5
	Double  Type = 6
	List    Type = 7
	// Password is a String that is never shown.
	Password Type = 9
)

// String returns Kafka's name for the type, as used in its error messages.
func (t Type) String() string {
	return [...]string{Boolean: "BOOLEAN", String: "STRING", Int: "INT", Short: "SHORT", Long: "LONG",
		Double: "DOUBLE", List: "LIST", Password: "PASSWORD"}[t]
}

// Update is the dynamic update mode of a node setting (KIP-226).
type Update int8

// The update modes. All topic settings can change at runtime.
const (
	// ReadOnly settings change only with a restart.
	ReadOnly Update = iota
	// ClusterWide settings can be changed per broker or as a cluster-wide default.
	ClusterWide
)

// Definition describes one setting.
type Definition struct {
	Name string
	Type Type
	// Default is the default value in canonical form. If Unset is true there is no default, and Doc
	// explains the behaviour without a value.
	Default string
	Unset   bool
	// check constrains the value beyond its type.
	check  check
	Update Update
	Scope  Scope
	// FixedHere explains why a setting that is dynamic in Kafka is ReadOnly in Odradek, and what to do
	// instead. It is empty for other settings.
	FixedHere string
	// Synonyms lists the node settings that apply if this one is unset, in order of precedence. For a
	// topic setting, these are its broker-level name and that setting's own synonyms.
	Synonyms []Synonym
	// Idle applies to List settings: it holds the items that are accepted but have no effect. Doc
	// explains why.
	Idle []string
	// Inert marks a setting that is validated, stored and described but has no effect. Doc explains
	// why.
	Inert bool
	// Extension marks a topic or group setting that Kafka 4.4 lacks. DescribeConfigs returns it only
	// if it is set or requested by name, so that the output can be applied to a Kafka cluster.
	Extension bool
	// Doc is the user documentation, in complete sentences.
	Doc string
}

// Listed reports whether DescribeConfigs includes the setting when a client requests all settings
// of a topic or group. own holds the overrides of that topic or group.
func (d *Definition) Listed(own Overrides) bool {
	if !d.Extension {
		return true
	}
	_, set := own.Get(d.Name)
	return set
}

// Synonym is a fallback setting, possibly in a different unit.
type Synonym struct {
	Name string
	// Times is the factor that converts the synonym's unit to the setting's, such as hours to
	// milliseconds.
	Times int64
}

// Units of time, in milliseconds.
const (
	minuteMs = 60_000
	hourMs   = 60 * minuteMs
)

// Topic returns the definition of a topic setting, and whether it exists.
func Topic(name string) (definition *Definition, ok bool) {
	definition, ok = topicIndex[name]
	return definition, ok
}

// Topics returns all topic setting definitions, sorted by name. The caller must not modify them.
func Topics() []Definition { return topicDefinitions[:] }

// Broker returns the definition of a node setting, and whether it exists. The name may have a
// listener prefix.
func Broker(name string) (definition *Definition, ok bool) {
	if definition, ok = brokerIndex[name]; ok {
		return definition, true
	}
	return prefixed(name)
}

// Brokers returns all node setting definitions, sorted by name. The caller must not modify them.
func Brokers() []Definition { return brokerDefinitions }

// General returns the general-purpose subset of Brokers. It omits, among others, the share and
// streams group settings. It also omits the security, quota and role settings, because they refer
// to files and secrets or can lock clients out.
func General() []Definition { return nodeDefinitions[:] }

//tidy:allow package-variable a read-only table
var brokerDefinitions = byName(nodeDefinitions[:], tlsDefinitions(), saslDefinitions(),
	providerDefinitions(), replicationDefinitions(), connectionDefinitions(),
	aclDefinitions(), quotaDefinitions(), telemetryDefinitions(), roleDefinitions(),
	loggerDefinitions(), shareMembershipDefinitions(), shareDeliveryDefinitions(),
	shareCoordinatorDefinitions(), streamsDefinitions(), metricsDefinitions(),
	scrubDefinitions(), leaderRebalanceDefinitions(), logDirDefinitions(), remoteDefinitions(),
	topicDefaultDefinitions(), remoteS3Definitions(), rehearsalDefinitions(),
	clientStateDefinitions(), clockDefinitions(), healingDefinitions())

// brokerIndex and topicIndex map names to definitions. Lookups must be fast, because each
// configuration change looks up every setting of the node or topic.
//
//tidy:allow package-variable read-only tables
var brokerIndex, topicIndex = indexOf(brokerDefinitions), indexOf(topicDefinitions[:])

func indexOf(table []Definition) map[string]*Definition {
	index := make(map[string]*Definition, len(table))
	for i := range table {
		index[table[i].Name] = &table[i]
	}
	return index
}

func byName(tables ...[]Definition) []Definition {
	all := slices.Concat(tables...)
	order.Sort(all, func(a, b Definition) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// find looks up a name in a sorted table by binary search. TestTablesAreOrdered checks the order.
func find(table []Definition, name string) (*Definition, bool) {
	low, high := 0, len(table)
	for low < high {
		middle := int(uint(low+high) >> 1)
		switch order := strings.Compare(table[middle].Name, name); {
		case order == 0:
			return &table[middle], true
		case order < 0:
			low = middle + 1
		default:
			high = middle
		}
	}
	return nil, false
}
