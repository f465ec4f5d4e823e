package assign

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"slices"

	"odradek/client/gateway"
)

// Version describes a member's topology. Its task list has the tasks of each subtopology in turn,
// ordered by partition. Package topics documents the fields that come from the manifest.
type Version struct {
	Revision      int64         `json:"revision,omitempty"`
	Current       bool          `json:"current,omitempty"`
	Subtopologies []Subtopology `json:"subtopologies"`
}

// Subtopology describes one subtopology of a Version.
type Subtopology struct {
	Resources []string `json:"resources"`
	Hash      string   `json:"hash"`
	Outdated  bool     `json:"outdated,omitempty"`
	Stateful  bool     `json:"stateful,omitempty"`
	Tasks     int32    `json:"tasks"`
	Inputs    []Input  `json:"inputs,omitempty"` // includes the topics that match a pattern
}

// Input is a source topic. Its JSON is only the partition count; see Subscription.Encode.
type Input struct {
	Topic      string
	Partitions int32
}

// MarshalJSON implements json.Marshaler.
func (in *Input) MarshalJSON() ([]byte, error) { return json.Marshal(in.Partitions) }

// UnmarshalJSON implements json.Unmarshaler.
func (in *Input) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &in.Partitions) }

// allInputs returns the inputs of each subtopology in turn. The version may be nil.
func (v *Version) allInputs() (inputs []*Input) {
	if v == nil {
		return nil
	}
	for _, s := range v.Subtopologies {
		for i := range s.Inputs {
			inputs = append(inputs, &s.Inputs[i])
		}
	}
	return inputs
}

// Digest returns a hash of all fields.
func (v *Version) Digest() string {
	h := fnv.New64a()
	fmt.Fprint(h, *v)
	return fmt.Sprintf("%x", h.Sum64())
}

// Inputs returns the sorted partitions that tasks read.
func (v *Version) Inputs(tasks ...int) (inputs []gateway.TopicPartition) {
	for _, task := range tasks {
		sub, partition := v.locate(task)
		for _, in := range v.Subtopologies[sub].Inputs {
			if partition < in.Partitions {
				inputs = append(inputs, gateway.TopicPartition{Topic: in.Topic, Partition: partition})
			}
		}
	}
	slices.SortFunc(inputs, gateway.TopicPartition.Compare)
	return inputs
}

// locate returns a task's subtopology, or none, and its partition.
func (v *Version) locate(task int) (sub int, partition int32) {
	for i, s := range v.Subtopologies {
		if task >= 0 && task < int(s.Tasks) {
			return i, int32(task)
		}
		task -= int(s.Tasks)
	}
	return none, 0
}

// footprint returns the partitions that no other running task may use at the same time as a task.
func (v *Version) footprint(task int) (partitions []gateway.TopicPartition) {
	if sub, partition := v.locate(task); sub != none {
		for _, name := range v.Subtopologies[sub].names() {
			partitions = append(partitions, gateway.TopicPartition{Topic: name, Partition: partition})
		}
	}
	return partitions
}

// names returns the resources and the input topics. It may repeat a name.
func (s *Subtopology) names() []string {
	names := slices.Clone(s.Resources)
	for _, in := range s.Inputs {
		names = append(names, in.Topic)
	}
	return names
}

// compare orders versions by their fitness to be the group's reference, the best first.
func (v *Version) compare(other *Version) int {
	key := func(v *Version) []int64 {
		key := []int64{-v.Revision, 1, 0}
		if v.Current {
			key[1] = 0
		}
		for _, s := range v.Subtopologies {
			if s.Outdated {
				key[2]++
			}
		}
		return key
	}
	return slices.Compare(key(v), key(other))
}

// match returns, for each subtopology of v, the subtopology of the reference with which it alone
// shares a name, and which is the only such one, or else none.
//
// Two versions can also share a name that the reference lacks. The map uses records the reference's
// subtopology for each name matched so far, and a subtopology that contradicts it has no match.
func (v *Version) match(reference *Version, uses map[string]int) []int {
	users := map[string]int{}
	for j, r := range reference.Subtopologies {
		for _, name := range r.names() {
			users[name] = j
		}
	}
	shared := make([][]int, len(v.Subtopologies))
	sharers := make([]int, len(reference.Subtopologies))
	for i, s := range v.Subtopologies {
		for _, name := range s.names() {
			if j, found := users[name]; found && !slices.Contains(shared[i], j) {
				shared[i] = append(shared[i], j)
				sharers[j]++
			}
		}
	}
	matches := slices.Repeat([]int{none}, len(v.Subtopologies))
	for i, s := range v.Subtopologies {
		if len(shared[i]) != 1 || sharers[shared[i][0]] != 1 {
			continue
		}
		j, names := shared[i][0], s.names()
		contradicts := func(name string) bool {
			other, used := uses[name]
			return used && other != j
		}
		if !slices.ContainsFunc(names, contradicts) {
			matches[i] = j
			for _, name := range names {
				uses[name] = j
			}
		}
	}
	return matches
}
