package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// GroupFilter selects groups by state and type, in Kafka's spelling. The zero value selects all.
type GroupFilter struct {
	States, Types []string
}

// ListedGroup is an entry of a ListGroups response.
type ListedGroup struct {
	Name string
	// Type is Classic, Consumer, Share or Streams. It is empty if the broker does not report types.
	Type string
	// Protocol is the protocol type of the members, such as "consumer" or "connect".
	Protocol    string
	State       string
	Coordinator int32
}

// ListGroups returns the groups of all coordinators, sorted by name. If some brokers fail, it
// returns the groups of the others together with the error.
func ListGroups(
	ctx context.Context, client *kgo.Client, filter GroupFilter,
) (groups []ListedGroup, failed error) {
	request := kmsg.NewPtrListGroupsRequest()
	request.StatesFilter, request.TypesFilter = filter.States, filter.Types
	for _, shard := range client.RequestSharded(ctx, request) {
		err := shard.Err
		if err == nil {
			err = kerr.ErrorForCode(shard.Resp.(*kmsg.ListGroupsResponse).ErrorCode)
		}
		if err != nil {
			failed = errors.Join(failed, wrap(fmt.Sprintf("broker %d", shard.Meta.NodeID), err))
			continue
		}
		for _, g := range shard.Resp.(*kmsg.ListGroupsResponse).Groups {
			groups = append(groups, ListedGroup{Name: g.Group, Type: capitalize(g.GroupType),
				Protocol: g.ProtocolType, State: g.GroupState, Coordinator: shard.Meta.NodeID})
		}
	}
	slices.SortStableFunc(groups, func(a, b ListedGroup) int { return cmp.Compare(a.Name, b.Name) })
	return groups, failed
}

// capitalize normalizes a group type, whose case differs between brokers.
func capitalize(word string) string {
	if word == "" {
		return ""
	}
	return strings.ToUpper(word[:1]) + word[1:]
}

// GroupType returns the type of a group in lower case, such as classic or share. It returns "" if
// no reachable broker lists the group.
func GroupType(ctx context.Context, client *kgo.Client, name string) string {
	groups, _ := ListGroups(ctx, client, GroupFilter{}) // a partial list may still contain the group
	for _, g := range groups {
		if g.Name == name {
			return strings.ToLower(g.Type)
		}
	}
	return ""
}
