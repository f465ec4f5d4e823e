package scenario

import (
	"fmt"
	"slices"
	"strings"
)

const (
	targetName = "TARGET"
	targetsMax = BrokersMax + ControllersMax + ClientsMax
)

// reach is what a target may stand for.
type reach int

const (
	oneNode reach = iota
	nodesOnly
	anyMachine
)

// The types of the names of consumer groups and transactional IDs.
var (
	declaredGroup       = Declared("group", (*Scope).Groups)
	declaredTransaction = Type{"ID", parseTransactionalID}
)

// parseTransactionalID also accepts the name of a transactional producer.
func parseTransactionalID(text string, scope *Scope) (string, error) {
	ids := scope.TransactionalIDs()
	if slices.Contains(ids, text) {
		return text, nil
	}
	if client := scope.Clients[text]; client != nil && client.Has("transactional-id") {
		return client.Get("transactional-id"), nil
	}
	return "", Unknown("transactional ID", text, ids)
}

// roles has the type of what follows the colon in a target such as leader:orders-0.
var roles = map[string]Type{
	"leader":                  PartitionName,
	"follower":                PartitionName,
	"coordinator":             declaredGroup,
	"transaction-coordinator": declaredTransaction,
}

// nodeTarget is a target that stands for one node.
var nodeTarget = Type{"NODE", targetType(oneNode).Parse}

// targetType accepts machines by name, by role and, except for oneNode, by group.
func targetType(r reach) Type {
	return orNodeID(Type{targetName, func(text string, scope *Scope) (string, error) {
		if role, subject, ok := strings.Cut(text, ":"); ok {
			return parseRole(role, subject, scope)
		}
		_, isRole := roles[text]
		switch known := scope.targets(r); {
		case slices.Contains(known, text):
			return text, nil
		case isRole:
			return "", fmt.Errorf("%s of what? Write %[1]s:%s", text, roles[text].Name)
		case slices.Contains(scope.targets(anyMachine), text):
			return "", fmt.Errorf("%s is not a node; expected one of: %s", text, strings.Join(known, ", "))
		default:
			return "", Unknown("target", text, append(known, "leader:PARTITION"))
		}
	}})
}

func parseRole(role, subject string, scope *Scope) (string, error) {
	subjectType, ok := roles[role]
	if !ok {
		return "", Unknown("role", role, sortedKeys(roles))
	}
	subject, err := subjectType.Parse(subject, scope)
	return role + ":" + subject, err
}

func (c *Scope) targets(r reach) []string {
	names := slices.Concat(c.nodeNames(), c.aliases, []string{"controller", "standby"})
	if r >= nodesOnly {
		names = slices.Concat(names, []string{"brokers", "controllers", "nodes", "all"}, c.Racks())
	}
	if r == anyMachine {
		names = slices.Concat(names, []string{"clients"}, sortedKeys(c.Clients))
	}
	return names
}

// IsGroup reports whether a target can stand for several machines.
func (c *Scope) IsGroup(target string) bool {
	groups := []string{"brokers", "controllers", "nodes", "clients", "all"}
	return slices.Contains(groups, target) || slices.Contains(c.Racks(), target)
}
