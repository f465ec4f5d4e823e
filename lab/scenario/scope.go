package scenario

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	"odradek/lab/protocols"
	"odradek/sim/faultspec"
)

// The bounds of a scenario.
const (
	FileBytesMax   = 256 << 10
	LineBytesMax   = 4096
	StatementsMax  = 5000
	BrokersMax     = 9
	ControllersMax = 9
	ClientsMax     = 32
	PartitionsMax  = 100
	RecordsMax     = 100_000
	// TimeMax bounds the simulated time of a run, and every duration in a file.
	TimeMax = time.Hour
)

// Scope has what the earlier lines have declared. A line is checked against a copy, so a rejected
// line changes nothing.
type Scope struct {
	// Nodes has the brokers, and then the dedicated controllers.
	Nodes []Node
	// Topics has the partition count of each topic.
	Topics map[string]int
	// Clients has the declaration of each client.
	Clients map[string]*Statement
	// Settings are the broker settings. A later one replaces an earlier one.
	Settings []Setting
	// Protocol is nil for the broker's own.
	Protocol *Protocol
	// Measures has the names that as= has given to values, in order.
	Measures []Measure
	// Loops has the lines of the do statements that await their repeat.
	Loops []int
	// Notes is for the Check functions, under keys of their choice.
	Notes map[string]string

	// variants are those that the file can name.
	variants []protocols.Variant
	params   map[string]string
	// aliases are the names that let has introduced.
	aliases []string
	records int
	// waited is the sum of the fixed waits.
	waited time.Duration
	// started is set by the first topic, client or step, and acting by the first step.
	started, acting bool
	// declared has the names of the declarations that may appear only once.
	declared []string
}

// Measure is a value that a show or wait statement names. Its Kind is Number, Time or Truth.
type Measure struct {
	Name string
	Kind Kind
}

// Node is a machine of the cluster.
type Node struct {
	ID            int32
	Name, Rack    string
	Broker, Voter bool
}

func newScope(own []protocols.Variant) *Scope {
	return &Scope{
		Topics:   map[string]int{},
		Clients:  map[string]*Statement{},
		Notes:    map[string]string{},
		params:   map[string]string{},
		variants: append(protocols.All(), own...),
	}
}

func (c *Scope) clone() *Scope {
	copied := *c
	copied.Topics = maps.Clone(c.Topics)
	copied.Clients = maps.Clone(c.Clients)
	copied.Notes = maps.Clone(c.Notes)
	copied.params = maps.Clone(c.params)
	copied.Settings = slices.Clip(c.Settings)
	copied.Measures = slices.Clip(c.Measures)
	copied.Loops = slices.Clip(c.Loops)
	copied.aliases = slices.Clip(c.aliases)
	copied.declared = slices.Clip(c.declared)
	return &copied
}

// Brokers returns the names of the nodes with the broker role.
func (c *Scope) Brokers() (names []string) {
	for _, n := range c.Nodes {
		if n.Broker {
			names = append(names, n.Name)
		}
	}
	return names
}

func (c *Scope) nodeNames() (names []string) {
	for _, n := range c.Nodes {
		names = append(names, n.Name)
	}
	return names
}

func (c *Scope) machineNames() []string { return append(c.nodeNames(), sortedKeys(c.Clients)...) }

// Racks returns the racks of the nodes and the clients.
func (c *Scope) Racks() []string {
	racks := map[string]bool{}
	for _, n := range c.Nodes {
		racks[n.Rack] = true
	}
	for _, rack := range c.clientOptions("rack") {
		racks[rack] = true
	}
	delete(racks, "")
	return sortedKeys(racks)
}

func (c *Scope) partitionNames() (names []string) {
	for _, topic := range sortedKeys(c.Topics) {
		for i := range c.Topics[topic] {
			names = append(names, topic+"-"+strconv.Itoa(i))
		}
	}
	return names
}

// reservedName matches the words that have a meaning where a client or a rack can be named.
var reservedName = regexp.MustCompile(
	`^((broker|controller)(-\d+|s)?|standby|app|admin|world|all|none|nodes|clients|\d+)$`)

func (c *Scope) isTaken(name string) bool {
	return reservedName.MatchString(name) || faultspec.IsKeyword(name) ||
		slices.Contains(slices.Concat(c.Racks(), c.aliases, c.machineNames()), name)
}

func errTaken(name string) error {
	return fmt.Errorf("the name %s is reserved or already in use; choose another", name)
}

// clientOptions returns the distinct values that the clients' declarations have for an option.
func (c *Scope) clientOptions(name string) []string {
	values := map[string]bool{}
	for _, client := range c.Clients {
		if client.Has(name) {
			values[client.Get(name)] = true
		}
	}
	return sortedKeys(values)
}

// Groups returns the consumers' groups.
func (c *Scope) Groups() []string { return c.clientOptions("group") }

// TransactionalIDs returns the producers' transactional IDs.
func (c *Scope) TransactionalIDs() []string { return c.clientOptions("transactional-id") }

// AddClient declares a client, which gets a machine of the same name.
func (c *Scope) AddClient(name string, declaration *Statement) error {
	switch {
	case c.Clients[name] != nil:
		return fmt.Errorf("client %s is already declared in line %d", name, c.Clients[name].Line)
	case c.isTaken(name):
		return errTaken(name)
	case len(c.Clients) == ClientsMax:
		return fmt.Errorf("a scenario has at most %d clients", ClientsMax)
	}
	c.Clients[name] = declaration
	return nil
}

// AddTopic declares a topic.
func (c *Scope) AddTopic(name string, partitions int) error {
	if c.Topics[name] > 0 {
		return fmt.Errorf("topic %s is already declared", name)
	}
	if len(c.partitionNames())+partitions > PartitionsMax {
		return fmt.Errorf("a scenario has at most %d partitions", PartitionsMax)
	}
	c.Topics[name] = partitions
	return nil
}

// AddRecords counts records that a statement produces.
func (c *Scope) AddRecords(count int) error {
	if count > RecordsMax-c.records {
		return fmt.Errorf("a scenario produces at most %d records", RecordsMax)
	}
	c.records += count
	return nil
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
