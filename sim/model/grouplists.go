package model

import (
	"slices"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// groupOperations is the bit set of authorized group operations without an authorizer: READ,
// DELETE, DESCRIBE, DESCRIBE_CONFIGS and ALTER_CONFIGS.
const groupOperations = 1<<3 | 1<<6 | 1<<8 | 1<<10 | 1<<11

// deleteGroups deletes each existing, empty group and its offsets, independently of the others.
func (k *Kafka) deleteGroups(x *Exchange, q *kmsg.DeleteGroupsRequest) kmsg.Response {
	type one = kmsg.DeleteGroupsResponseGroup
	response := kmsg.NewPtrDeleteGroupsResponse()
	seen, _ := x.Seen.(*kmsg.DeleteGroupsResponse)
	if seen == nil {
		seen = response
	}
	for i, name := range q.Groups {
		if slices.Contains(q.Groups[:i], name) {
			continue
		}
		observed := named(seen.Groups, one{Group: name}, func(g *one) string { return g.Group })
		k.advanceGroupUntil(name, x,
			func(g *Group) bool { return int16(g.mayDelete()) == observed.ErrorCode })
		g := k.group(name)
		code := g.mayDelete()
		switch {
		case !k.checksGroup(x, name):
			response.Groups = append(response.Groups, observed)
			continue
		case code == kafka.None:
			k.removeGroup(g)
		}
		response.Groups = append(response.Groups, one{Group: name, ErrorCode: int16(code)})
	}
	response.Groups = arrange(response.Groups, seen.Groups, func(g *one) string { return g.Group })
	return response
}

// mayDelete returns the error for deleting the group, if any. g may be nil.
func (g *Group) mayDelete() kafka.ErrorCode {
	switch {
	case g == nil:
		return kafka.ErrGroupIDNotFound
	case !g.empty():
		return kafka.ErrNonEmptyGroup
	}
	return kafka.None
}

// empty reports whether a group has no members.
func (g *Group) empty() bool {
	return g.State == Empty && (g.Consumers == nil || len(g.Consumers.Members) == 0)
}

// listGroups lists groups, including those of other clients. The filters by state (from version 4)
// and type (from version 5) are case-insensitive.
func (k *Kafka) listGroups(x *Exchange, q *kmsg.ListGroupsRequest) kmsg.Response {
	type one = kmsg.ListGroupsResponseGroup
	response := kmsg.NewPtrListGroupsResponse()
	seen, _ := x.Seen.(*kmsg.ListGroupsResponse)
	if seen == nil {
		return response
	}
	for _, other := range seen.Groups {
		if !k.checksGroup(x, other.Group) {
			response.Groups = append(response.Groups, other)
		}
	}
	wanted := func(filter []string, value string) bool {
		return len(filter) == 0 || slices.ContainsFunc(filter,
			func(f string) bool { return strings.EqualFold(strings.TrimSpace(f), value) })
	}
	entriesFor := func(g *Group) (observed []one) {
		if g == nil {
			return nil
		}
		state, kind, protocolType := string(g.State), "classic", g.ProtocolType
		if g.Consumers != nil {
			state, kind, protocolType = g.Consumers.state(), "consumer", "consumer"
		}
		if wanted(q.StatesFilter, state) && wanted(q.TypesFilter, kind) {
			observed = append(observed, one{Group: g.Name, ProtocolType: protocolType, GroupState: state,
				GroupType: kind})
		}
		return observed
	}
	for _, name := range k.groupNames() {
		if !k.checksGroup(x, name) {
			continue
		}
		there := slices.IndexFunc(seen.Groups, func(g one) bool { return g.Group == name })
		k.advanceGroupUntil(name, x, func(g *Group) bool {
			observed := entriesFor(g)
			if len(observed) == 0 || there < 0 {
				return len(observed) == 0 && there < 0
			}
			as := &seen.Groups[there]
			return observed[0].ProtocolType == as.ProtocolType &&
				(q.Version < 4 || observed[0].GroupState == as.GroupState)
		})
		response.Groups = append(response.Groups, entriesFor(k.group(name))...)
	}
	response.Groups = arrange(response.Groups, seen.Groups, func(g *one) string { return g.Group })
	return response
}

// describeGroups describes classic groups. A missing or consumer-protocol group is reported in
// state Dead, and from version 6 also gets GROUP_ID_NOT_FOUND.
func (k *Kafka) describeGroups(x *Exchange, q *kmsg.DescribeGroupsRequest) kmsg.Response {
	type one = kmsg.DescribeGroupsResponseGroup
	response := kmsg.NewPtrDescribeGroupsResponse()
	seen, _ := x.Seen.(*kmsg.DescribeGroupsResponse)
	if seen == nil {
		return response
	}
	for _, name := range q.Groups {
		expected := kmsg.NewDescribeGroupsResponseGroup()
		expected.Group = name
		if !k.checksGroup(x, name) {
			response.Groups = append(response.Groups, named(seen.Groups, expected,
				func(g *one) string { return g.Group }))
			continue
		}
		observed := named(seen.Groups, expected, func(g *one) string { return g.Group })
		k.advanceGroupUntil(name, x, func(g *Group) bool {
			if g == nil || g.Consumers != nil {
				return observed.State == "Dead" &&
					(observed.ErrorMessage == nil || *observed.ErrorMessage == g.notClassic(name))
			}
			return string(g.State) == observed.State &&
				len(g.Members) == len(observed.Members) && g.ProtocolType == observed.ProtocolType
		})
		g := k.group(name)
		if g == nil || g.Consumers != nil {
			expected.State = "Dead"
			if q.Version >= 6 {
				expected.ErrorCode = int16(kafka.ErrGroupIDNotFound)
				expected.ErrorMessage = kmsg.StringPtr(g.notClassic(name))
			}
		} else {
			g.describe(&expected, &observed)
		}
		if q.Version >= 3 && q.IncludeAuthorizedOperations && expected.ErrorCode == 0 {
			expected.AuthorizedOperations = groupOperations
		}
		response.Groups = append(response.Groups, expected)
	}
	response.Groups = arrange(response.Groups, seen.Groups, func(g *one) string { return g.Group })
	return response
}

// notClassic returns the error message for describing a missing (nil) or non-classic group.
func (g *Group) notClassic(name string) string {
	if g == nil {
		return "Group " + name + " not found."
	}
	return "Group " + name + " is not a classic group."
}

// named returns the list entry with the same name as other, or other itself if there is none.
func named[T any](list []T, other T, name func(*T) string) T {
	for i := range list {
		if name(&list[i]) == name(&other) {
			return list[i]
		}
	}
	return other
}

// groupNames returns the names of the client's groups.
func (k *Kafka) groupNames() []string {
	var names []string
	for _, g := range k.Groups {
		names = append(names, g.Name)
	}
	return names
}
