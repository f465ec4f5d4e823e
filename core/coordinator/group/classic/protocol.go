package classic

import (
	"bytes"
	"encoding/binary"
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// protocolsOf copies a JoinGroup's protocols, whose bytes alias the connection's buffer. Metadata
// that equals that of the previous JoinGroup is shared.
func (g *Group) protocolsOf(q *kmsg.JoinGroupRequest) []record.ClassicProtocol {
	protocols := make([]record.ClassicProtocol, len(q.Protocols))
	for i, p := range q.Protocols {
		protocols[i].Name = p.Name
		if i < len(g.lastProtocols) && bytes.Equal(p.Metadata, g.lastProtocols[i].Metadata) {
			protocols[i].Metadata = g.lastProtocols[i].Metadata
		} else {
			protocols[i].Metadata = slices.Clone(p.Metadata)
		}
	}
	g.lastProtocols = protocols
	return protocols
}

// distinct drops protocols with duplicate names.
func distinct(protocols []record.ClassicProtocol) []record.ClassicProtocol {
	seen := make(map[string]bool, len(protocols))
	var unique []record.ClassicProtocol
	for _, p := range protocols {
		if !seen[p.Name] {
			seen[p.Name] = true
			unique = append(unique, p)
		}
	}
	return unique
}

// supports reports whether a member with this protocol type and these protocols can join. At least
// one of the protocols must be supported by all current members. An empty group accepts any
// non-empty type and list. Source: KIP-559.
func (g *Group) supports(protocolType string, protocols []kmsg.JoinGroupRequestProtocol) bool {
	if g.state == Empty {
		return protocolType != "" && len(protocols) > 0
	}
	if protocolType != g.protocolType {
		return false
	}
	return slices.ContainsFunc(protocols, func(p kmsg.JoinGroupRequestProtocol) bool {
		return g.supported[p.Name] == len(g.members)
	})
}

// selectProtocol returns the protocol with the most votes. Each member votes for its favourite
// among the protocols that all support. A tie goes to the protocol that was voted for first.
func (g *Group) selectProtocol() string {
	assert.That(len(g.members) > 0, "a group selecting a protocol has members")
	votes := map[string]int{}
	var candidates []string
	for _, m := range g.members {
		i := slices.IndexFunc(m.protocols, func(p record.ClassicProtocol) bool {
			return g.supported[p.Name] == len(g.members)
		})
		assert.That(i >= 0, "one protocol is supported by all members")
		name := m.protocols[i].Name
		if votes[name]++; votes[name] == 1 {
			candidates = append(candidates, name)
		}
	}
	best := candidates[0]
	for _, name := range candidates {
		if votes[name] > votes[best] {
			best = name
		}
	}
	return best
}

// SubscribedTopics returns the topics that the members are known to subscribe to.
func (g *Group) SubscribedTopics() []string { return slices.Clone(g.subscribed) }

// updateSubscribedTopics recomputes subscribed after the members or the protocol change.
func (g *Group) updateSubscribedTopics(s *Step) {
	g.subscribedBytes = 0
	g.subscribed, g.subscribedKnown = nil, false
	if g.protocolType != ProtocolType {
		return
	}
	if len(g.members) == 0 {
		g.subscribedKnown = true
		return
	}
	if g.protocol == nil {
		return
	}
	seen := map[string]bool{}
	var parsed []byte // the last subscription that was parsed, up to the end of its topics
	for _, m := range g.members {
		raw := m.metadata(*g.protocol)
		rest, same := bytes.CutPrefix(raw, parsed)
		if parsed != nil && same && hasUserData(rest) {
			continue
		}
		topics, ok := subscriptionTopics(raw)
		s.Pace.Work(len(topics))
		if !ok {
			g.subscribed = nil
			return
		}
		parsed = raw[:6]
		for _, topic := range topics {
			parsed = raw[:len(parsed)+2+len(topic)]
			if !seen[topic] {
				seen[topic] = true
				g.subscribed = append(g.subscribed, topic)
			}
		}
	}
	slices.Sort(g.subscribed)
	g.subscribedBytes = namelist.Bytes(g.subscribed)
	g.subscribedKnown = true
}

// subscriptionTopics parses the topics of a consumer subscription. Every version starts with the
// fields of version 0, which must be complete. Later fields are ignored.
//
//	+---------+-------+--------+-------+-----+--------+-----------+
//	| version | count | length | topic | ... | length | user data |
//	|  int16  | int32 |  int16 |       |     |  int32 |           |
//	+---------+-------+--------+-------+-----+--------+-----------+
func subscriptionTopics(raw []byte) (topics []string, ok bool) {
	if len(raw) < 6 {
		return nil, false
	}
	count := int(int32(binary.BigEndian.Uint32(raw[2:])))
	raw = raw[6:]
	if count < 0 || count > len(raw)/2 {
		return nil, false
	}
	for range count {
		if len(raw) < 2 {
			return nil, false
		}
		length := int(int16(binary.BigEndian.Uint16(raw)))
		raw = raw[2:]
		if length < 0 || length > len(raw) {
			return nil, false
		}
		topics = append(topics, string(raw[:length]))
		raw = raw[length:]
	}
	if !hasUserData(raw) {
		return nil, false
	}
	return topics, true
}

// hasUserData reports whether raw starts with a complete user data field.
func hasUserData(raw []byte) bool {
	return len(raw) >= 4 && int(int32(binary.BigEndian.Uint32(raw))) <= len(raw)-4
}
