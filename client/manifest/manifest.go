package manifest

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"odradek/client/gateway"
)

// formatVersion is the format of the manifests that this code writes. See also partsVersion.
const formatVersion = 1

// Manifest is one revision of an application's description. It is stored as JSON.
type Manifest struct {
	FormatVersion int `json:"formatVersion"`
	// Revision is the manifest's offset in the Log, and Time is when it was written.
	Revision int64    `json:"revision"`
	Time     int64    `json:"timeMs"`
	Topology Topology `json:"topology"`
	// Deployment counts the changes of Topology.
	Deployment int64 `json:"deployment"`
	// Previous lists the hashes of earlier topologies whose instances may still run, newest last.
	Previous []string `json:"previous,omitempty"`
	// Topics binds the inputs, changelogs and repartition topics. It is sorted by name.
	Topics []Binding `json:"topics,omitempty"`
	// Discarded lists internal topics whose contents are void. Instances delete those that exist.
	Discarded []Binding `json:"discarded,omitempty"`
	// Applied lists all declarations that were deployed. They have no further effect.
	Applied []Declaration `json:"applied,omitempty"`
	// Gaps lists the deleted input that an operator has accepted.
	Gaps []Gap `json:"gaps,omitempty"`
	// Pristine is set from an application's first start until an instance sees a committed offset.
	Pristine bool `json:"pristine,omitempty"`
}

// Binding ties a topic name to the topic that the application's offsets and state refer to.
type Binding struct {
	Topic string `json:"topic"`
	// ID is zero for an internal topic that has yet to be created.
	ID ID `json:"id,omitzero"`
	// Partitions is the topic's partition count. For a changelog, it is the number of partitions over
	// which the store's keys are spread, which is lower if an unrelated input has more.
	Partitions int32 `json:"partitions"`
	// Starts lists where to read the partitions that have no committed offset yet. Every other
	// partition of an input or repartition topic must have one.
	Starts []Start `json:"starts,omitempty"`
	// Matched is set if only a pattern reads the topic.
	Matched bool `json:"matched,omitempty"`
}

// Start is the first offset to read from a partition.
type Start struct {
	Partition int32 `json:"partition"`
	Offset    int64 `json:"offset,omitempty"`
}

// Beginning is the Start.Offset of a partition that is read from wherever it then starts. With any
// other offset, a task stops if the records from there on were deleted.
const Beginning = -1

// ID is a topic ID. Its text form is Kafka's.
type ID [16]byte

// String returns the ID as Kafka's tools print it.
func (id ID) String() string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// MarshalText implements encoding.TextMarshaler.
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *ID) UnmarshalText(text []byte) error {
	data, err := base64.RawURLEncoding.DecodeString(string(text))
	if err != nil || len(data) != len(id) {
		return fmt.Errorf("invalid topic ID %.40q", text)
	}
	*id = ID(data)
	return nil
}

// Binding returns the binding of a topic.
func (m *Manifest) Binding(topic string) (Binding, bool) {
	if i, found := m.find(topic); found {
		return m.Topics[i], true
	}
	return Binding{}, false
}

// Start returns where to read a partition that has no committed offset. It returns false if the
// partition did have one.
func (m *Manifest) Start(p gateway.TopicPartition, id ID) (offset int64, ok bool) {
	b, _ := m.Binding(p.Topic)
	if b.ID != id || p.Partition >= b.Partitions {
		return 0, true
	}
	i := slices.IndexFunc(b.Starts, func(s Start) bool { return s.Partition == p.Partition })
	if i < 0 {
		return 0, false
	}
	return b.Starts[i].Offset, true
}

// Settled reports whether every bound partition has had a committed offset.
func (m *Manifest) Settled() bool {
	return !slices.ContainsFunc(m.Topics, func(b Binding) bool {
		read := slices.Contains(m.Topology.Inputs, b.Topic) || b.Matched
		_, internal := m.Topology.State(b.Topic)
		return len(b.Starts) > 0 && (read || internal)
	})
}

// IsDiscarded reports whether the topic with this ID has been discarded.
func (m *Manifest) IsDiscarded(id ID) bool {
	return slices.ContainsFunc(m.Discarded, func(b Binding) bool { return b.ID == id })
}

// Discard voids the contents of an internal topic. The topic that t describes need not exist.
func (m *Manifest) Discard(t gateway.Topic) {
	b, bound := m.Binding(t.Name)
	for _, id := range []ID{b.ID, t.ID} {
		if id != (ID{}) && !m.IsDiscarded(id) {
			m.Discarded = append(m.Discarded, Binding{Topic: t.Name, ID: id})
		}
	}
	if bound {
		m.bind(Binding{Topic: t.Name, Partitions: b.Partitions})
	}
}

// Rewind binds an input to t, and makes each partition without an offset start at its beginning.
func (m *Manifest) Rewind(t gateway.Topic) {
	b, _ := m.Binding(t.Name)
	m.Pristine = false
	m.bind(Binding{Topic: t.Name, ID: t.ID, Matched: b.Matched}.grown(t.Partitions).rewound())
}

// rewound returns the binding with Beginning as each of its start positions.
func (b Binding) rewound() Binding {
	b.Starts = slices.Clone(b.Starts)
	for i := range b.Starts {
		b.Starts[i].Offset = Beginning
	}
	return b
}

// grown returns the binding with added partitions, which start at offset 0.
func (b Binding) grown(partitions int32) Binding {
	b.Starts = slices.Clone(b.Starts)
	for ; b.Partitions < partitions; b.Partitions++ {
		b.Starts = append(b.Starts, Start{Partition: b.Partitions})
	}
	return b
}

// Clone returns a copy that Discard and Rewind can change without affecting m.
func (m *Manifest) Clone() *Manifest {
	c := *m
	c.Previous, c.Topics = slices.Clone(m.Previous), slices.Clone(m.Topics)
	c.Discarded, c.Applied = slices.Clone(m.Discarded), slices.Clone(m.Applied)
	return &c
}

func (m *Manifest) find(topic string) (int, bool) {
	return slices.BinarySearchFunc(m.Topics, topic,
		func(b Binding, topic string) int { return strings.Compare(b.Topic, topic) })
}

func (m *Manifest) bind(b Binding) {
	if i, found := m.find(b.Topic); found {
		m.Topics[i] = b
	} else {
		m.Topics = slices.Insert(m.Topics, i, b)
	}
}

func (m *Manifest) unbind(topic string) {
	m.Topics = slices.DeleteFunc(m.Topics, func(b Binding) bool { return b.Topic == topic })
}

func (m *Manifest) encode() []byte {
	data, _ := json.Marshal(m) // marshalling strings and numbers cannot fail
	return data
}

// decode returns nil for data that is not a manifest.
func decode(data []byte) *Manifest {
	var m Manifest
	// Unmarshal decodes as much as it can, so a manifest of a later format still shows its version.
	err := json.Unmarshal(data, &m)
	if m.FormatVersion < 1 || err != nil && m.FormatVersion <= formatVersion {
		return nil
	}
	slices.SortFunc(m.Topics, func(a, b Binding) int { return strings.Compare(a.Topic, b.Topic) })
	return &m
}
