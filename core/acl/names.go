package acl

import (
	"fmt"
	"strings"
)

// Operation is an operation on a resource, numbered as in Kafka's AclOperation.
type Operation int8

// The operations. AnyOperation is only for filters. All, in an entry, matches every operation.
const (
	AnyOperation Operation = iota + 1
	All
	Read
	Write
	Create
	Delete
	Alter
	Describe
	ClusterAction
	DescribeConfigs
	AlterConfigs
	IdempotentWrite
	CreateTokens
	DescribeTokens
	TwoPhaseCommit
)

// ResourceType is a kind of resource, numbered as in Kafka's ResourceType.
type ResourceType int8

// The resource types. AnyResource is only for filters.
const (
	AnyResource ResourceType = iota + 1
	Topic
	Group
	Cluster
	TransactionalID
	DelegationToken
	User
)

// PatternType determines how an entry's name is matched. It is numbered as in Kafka's PatternType.
type PatternType int8

// The pattern types. AnyPattern and Match are only for filters. Match selects the entries that
// cover a resource with the filter's name.
const (
	AnyPattern PatternType = iota + 1
	Match
	Literal
	Prefixed
)

// Permission is an entry's effect, numbered as in Kafka's AclPermissionType.
type Permission int8

// The permissions. AnyPermission is for filters only.
const (
	AnyPermission Permission = iota + 1
	Deny
	Allow
)

// Kafka's names, in numeric order from 1.
const (
	operationNames = "ANY ALL READ WRITE CREATE DELETE ALTER DESCRIBE CLUSTER_ACTION " +
		"DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE CREATE_TOKENS DESCRIBE_TOKENS TWO_PHASE_COMMIT"
	resourceNames   = "ANY TOPIC GROUP CLUSTER TRANSACTIONAL_ID DELEGATION_TOKEN USER"
	patternNames    = "ANY MATCH LITERAL PREFIXED"
	permissionNames = "ANY DENY ALLOW"
)

// String returns Kafka's name for the operation, or UNKNOWN.
func (o Operation) String() string { return nameOf(operationNames, o) }

// String returns Kafka's name for the type, or UNKNOWN.
func (r ResourceType) String() string { return nameOf(resourceNames, r) }

// String returns Kafka's name for the type, or UNKNOWN.
func (p PatternType) String() string { return nameOf(patternNames, p) }

// String returns Kafka's name for the permission, or UNKNOWN.
func (p Permission) String() string { return nameOf(permissionNames, p) }

// ParseOperation parses an operation's name, ignoring case, dashes and underscores:
// "describe-configs", "DescribeConfigs" and "DESCRIBE_CONFIGS" are equivalent. It rejects ANY.
func ParseOperation(text string) (Operation, error) {
	return parseName[Operation]("operation", operationNames, text)
}

// ParseResourceType parses a resource type's name, as ParseOperation does.
func ParseResourceType(text string) (ResourceType, error) {
	return parseName[ResourceType]("resource type", resourceNames, text)
}

// Operations lists the operations that apply to the resource type. Source: Kafka,
// AclEntry.supportedOperations.
func (r ResourceType) Operations() []Operation {
	switch r {
	case Topic:
		return []Operation{Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs}
	case Group:
		return []Operation{Read, Delete, Describe, DescribeConfigs, AlterConfigs}
	case Cluster:
		return []Operation{Create, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs,
			IdempotentWrite}
	case TransactionalID:
		return []Operation{Write, Describe, TwoPhaseCommit}
	case DelegationToken:
		return []Operation{Describe}
	case User:
		return []Operation{CreateTokens, DescribeTokens}
	}
	return nil
}

func nameOf[T ~int8](names string, number T) string {
	if all := strings.Fields(names); number >= 1 && int(number) <= len(all) {
		return all[number-1]
	}
	return "UNKNOWN"
}

func parseName[T ~int8](kind, names, text string) (T, error) {
	bare := strings.NewReplacer("-", "", "_", "").Replace
	concrete := strings.Fields(names)[1:]
	for i, name := range concrete {
		if strings.EqualFold(bare(name), bare(text)) {
			return T(i + 2), nil
		}
	}
	known := strings.ReplaceAll(strings.ToLower(strings.Join(concrete, ", ")), "_", "-")
	return 0, fmt.Errorf("unknown %s %q; valid values are %s", kind, text, known)
}
