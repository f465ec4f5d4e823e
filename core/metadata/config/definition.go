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

// String is Kafka's name of the type, as its error messages have it.
func (t Type) String() string {
	return [...]string{Boolean: "BOOLEAN", String: "STRING", Int: "INT", Short: "SHORT", Long: "LONG",
		Double: "DOUBLE", List: "LIST", Password: "PASSWORD"}[t]
}

// Update says how a node's setting may change while the node runs (KIP-226).
type Update int8

// The ways a setting may change. A topic's settings are all ClusterWide.
const (
	// ReadOnly: only by starting the node anew.
	ReadOnly Update = iota
	// ClusterWide: for one broker, or for all that have no setting of their own.
	ClusterWide
)

// Importance is how likely a person is to need the setting, Kafka's high,
// medium and low.
type Importance int8

// The importances; reference pages list the high ones first.
const (
	High Importance = iota
	Medium
	Low
)

// Definition is everything known about one setting.
type Definition struct {
	Name string
	Type Type
	// Default is the value when nobody sets one, in canonical form. Unset has
	// no value at all then: what that means is said in Doc.
	Default string
	Unset   bool
	// check is what a value must be beyond its type.
	check      check
	Importance Importance
	Update     Update
	Scope      Scope
	// FixedHere says why the setting is ReadOnly where Kafka's can change while the
	// node runs, and what to do instead; empty where Kafka's cannot either.
	FixedHere string
	// Synonyms are the settings of a node that stand in for this one when it
	// is not set, nearest first. A topic's setting has the name it follows and
	// what stands in for that.
	Synonyms []Synonym
	// Idle are items of a list that are taken and have no effect; Doc says why.
	Idle []string
	// Inert: the setting is checked, kept and shown, and has no effect; Doc says
	// why.
	Inert bool
	// Extension marks a topic or group setting that Kafka 4.3 lacks. It is described only if it is set
	// or requested by name, so that a described configuration can be applied to a Kafka cluster.
	Extension bool
	// Doc is one or more sentences for a person.
	Doc string
}

// Listed reports whether the full description of a topic or group includes the setting.
func (d *Definition) Listed(own Overrides) bool {
	if !d.Extension {
		return true
	}
	_, set := own.Get(d.Name)
	return set
}

// Synonym is another setting that stands in, in its own unit.
type Synonym struct {
	Name string
	// Times converts its value into this setting's unit: hours into
	// milliseconds, for example.
	Times int64
}

// Units of time, in milliseconds.
const (
	minuteMs = 60_000
	hourMs   = 60 * minuteMs
)

// Topic returns the definition of a topic's setting; ok is false when there is
// none of that name.
func Topic(name string) (definition *Definition, ok bool) {
	definition, ok = topicIndex[name]
	return definition, ok
}

// Topics returns the definitions of all of a topic's settings, by name. They
// must not be changed.
func Topics() []Definition { return topicDefinitions[:] }

// Broker returns the definition of a node's setting; ok is false when there is
// none of that name. The name may have a listener's prefix.
func Broker(name string) (definition *Definition, ok bool) {
	if definition, ok = brokerIndex[name]; ok {
		return definition, true
	}
	return prefixed(name)
}

// Brokers returns the definitions of all of a node's settings, by name. They
// must not be changed.
func Brokers() []Definition { return brokerDefinitions }

// General returns Brokers without the settings of security, quotas and roles, which name files and
// secrets, or keep clients out, and without those of share and streams groups.
func General() []Definition { return nodeDefinitions[:] }

//tidy:allow package-variable a read-only table
var brokerDefinitions = byName(nodeDefinitions[:], tlsDefinitions(), saslDefinitions(),
	providerDefinitions(), replicationDefinitions(), connectionDefinitions(),
	aclDefinitions(), quotaDefinitions(), telemetryDefinitions(), roleDefinitions(),
	loggerDefinitions(), shareMembershipDefinitions(), shareDeliveryDefinitions(),
	shareCoordinatorDefinitions(), streamsDefinitions(),
	scrubDefinitions(), leaderRebalanceDefinitions(), logDirDefinitions())

// All settings of a node and of a topic are looked up whenever one of them changes.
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

// find does a binary search: the tables are sorted, which a test proves.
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
