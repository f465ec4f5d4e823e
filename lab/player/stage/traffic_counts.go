package stage

import (
	"cmp"
	"maps"
	"slices"

	"odradek/lab/scenario"
)

// Volume counts messages and their bytes.
type Volume struct {
	Messages int `json:"messages"`
	Bytes    int `json:"bytes"`
}

func (v *Volume) add(other Volume) {
	v.Messages += other.Messages
	v.Bytes += other.Bytes
}

// LinkVolume is what one machine has sent to another.
type LinkVolume struct {
	From string `json:"from"`
	To   string `json:"to"`
	// CrossRack is set if both machines have a rack, and the two differ.
	CrossRack bool `json:"cross_rack"`
	Volume
}

// Totals returns the volume of all links, and of those across racks.
func Totals(links []LinkVolume) (total, crossRack Volume) {
	for _, link := range links {
		total.add(link.Volume)
		if link.CrossRack {
			crossRack.add(link.Volume)
		}
	}
	return total, crossRack
}

// flow identifies the messages of one kind from one machine to another.
type flow struct {
	from, to        *Machine
	kind, direction string
}

// count counts a message, unless the scenario has yet to begin.
func (t *Traffic) count(m *message) {
	if t.stage.Line == 0 {
		return
	}
	key := flow{m.From, m.To, m.kind(), m.direction()}
	if t.counts[key] == nil {
		t.counts[key] = &Volume{}
	}
	t.counts[key].add(Volume{Messages: 1, Bytes: m.size()})
}

// CountSent returns the volume of the messages that a condition selects.
func (t *Traffic) CountSent(s *scenario.Statement) (total Volume, err error) {
	filter, err := t.newFilter(s)
	if err != nil {
		return total, err
	}
	for f, volume := range t.counts {
		if filter.includes(f.kind, f.direction) && filter.from(f.from) && filter.to(f.to) {
			total.add(*volume)
		}
	}
	return total, nil
}

// Links returns the volume of each link that has carried a message, in the order of the machines.
func (t *Traffic) Links() []LinkVolume {
	flows := slices.SortedFunc(maps.Keys(t.counts), func(a, b flow) int {
		return cmp.Or(a.from.Index()-b.from.Index(), a.to.Index()-b.to.Index())
	})
	links := []LinkVolume{}
	for i, f := range flows {
		if i == 0 || f.from != flows[i-1].from || f.to != flows[i-1].to {
			crossRack := f.from.Rack != "" && f.to.Rack != "" && f.from.Rack != f.to.Rack
			links = append(links, LinkVolume{From: f.from.Name(), To: f.to.Name(), CrossRack: crossRack})
		}
		links[len(links)-1].add(*t.counts[f])
	}
	return links
}
