package acl

import (
	"fmt"
	"strings"
)

// Operation is what is done to a resource. The numbers are those of Kafka's AclOperation.
type Operation int8

// The operations. AnyOperation is for filters only; All, in an entry, stands for each of the rest.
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

// ResourceType is a kind of resource. The numbers are those of Kafka's ResourceType.
type ResourceType int8

// The types of resources. AnyResource is for filters only.
const (
	AnyResource ResourceType = iota + 1
	Topic
	Group
	Cluster
	TransactionalID
	DelegationToken
	User
)

// PatternType says how an entry's name is compared. The numbers are those of Kafka's PatternType.
type PatternType int8

// The types of patterns. AnyPattern and Match are for filters only: Match selects the entries that
// cover a resource of the filter's name.
const (
	AnyPattern PatternType = iota + 1
	Match
	Literal
	Prefixed
)

// Permission says whether an entry allows or denies. The numbers are Kafka's AclPermissionType.
type Permission int8

// The permissions. AnyPermission is for filters only.
const (
	AnyPermission Permission = iota + 1
	Deny
	Allow
)

// Kafka's names, in the order of their numbers from 1.
const (
	operationNames = "ANY ALL READ WRITE CREATE DELETE ALTER DESCRIBE CLUSTER_ACTION " +
		"DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE CREATE_TOKENS DESCRIBE_TOKENS TWO_PHASE_COMMIT"
	resourceNames   = "ANY TOPIC GROUP CLUSTER TRANSACTIONAL_ID DELEGATION_TOKEN USER"
	patternNames    = "ANY MATCH LITERAL PREFIXED"
	permissionNames = "ANY DENY ALLOW"
)

// String is Kafka's name of the operation, or UNKNOWN.
func (o Operation) String() string { return nameOf(operationNames, o) }

// String is Kafka's name of the type, or UNKNOWN.
func (r ResourceType) String() string { return nameOf(resourceNames, r) }

// String is Kafka's name of the type, or UNKNOWN.
func (p PatternType) String() string { return nameOf(patternNames, p) }

// String is Kafka's name of the permission, or UNKNOWN.
func (p Permission) String() string { return nameOf(permissionNames, p) }

// ParseOperation reads an operation's name. Case, dashes and underscores do not matter:
// "describe-configs", "DescribeConfigs" and "DESCRIBE_CONFIGS" are the same. ANY is refused.
func ParseOperation(text string) (Operation, error) {
	return parseName[Operation]("operation", operationNames, text)
}

// ParseResourceType reads the name of a type of resources, as ParseOperation does.
func ParseResourceType(text string) (ResourceType, error) {
	return parseName[ResourceType]("resource type", resourceNames, text)
}

// Operations lists the operations that some request needs on resources of the type. Source:
// Kafka, AclEntry.supportedOperations.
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
