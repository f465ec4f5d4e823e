package generate

import (
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// access generates requests about ACLs, quotas and SCRAM credentials.
func (a *Generator) access(key int16) kmsg.Request {
	switch key {
	case wire.KeyDescribeACLs:
		q := kmsg.NewPtrDescribeACLsRequest()
		q.ResourceType, q.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
		q.Operation, q.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
		return q
	case wire.KeyCreateACLs:
		q := kmsg.NewPtrCreateACLsRequest()
		for range 1 + a.draw.Below(2) {
			one := kmsg.NewCreateACLsRequestCreation()
			one.ResourceType, one.ResourceName = kmsg.ACLResourceTypeTopic, a.topicName()
			one.ResourcePatternType = kmsg.ACLResourcePatternTypeLiteral
			one.Principal, one.Host = "User:"+a.userName(), "*"
			one.Operation, one.PermissionType = kmsg.ACLOperationRead, kmsg.ACLPermissionTypeAllow
			q.Creations = append(q.Creations, one)
		}
		return q
	case wire.KeyDeleteACLs:
		q := kmsg.NewPtrDeleteACLsRequest()
		for range 1 + a.draw.Below(2) {
			one, name := kmsg.NewDeleteACLsRequestFilter(), a.topicName()
			one.ResourceType, one.ResourceName = kmsg.ACLResourceTypeTopic, &name
			one.ResourcePatternType = kmsg.ACLResourcePatternTypeLiteral
			one.Operation, one.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
			q.Filters = append(q.Filters, one)
		}
		return q
	case wire.KeyDescribeClientQuotas:
		return a.describeClientQuotas()
	case wire.KeyAlterClientQuotas:
		return a.alterClientQuotas()
	case wire.KeyDescribeUserSCRAMCredentials:
		q := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()
		for range a.draw.Below(3) {
			q.Users = append(q.Users, kmsg.DescribeUserSCRAMCredentialsRequestUser{Name: a.userName()})
		}
		return q
	case wire.KeyAlterUserSCRAMCredentials:
		return a.alterUserSCRAMCredentials()
	}
	return nil
}

// userName returns a random user name.
func (a *Generator) userName() string {
	return a.state.Prefix + oneOf(a.draw, []string{"ann", "ben", "cleo"})
}

func (a *Generator) describeClientQuotas() kmsg.Request {
	q := kmsg.NewPtrDescribeClientQuotasRequest()
	q.Strict = a.draw.OneIn(2)
	for range a.draw.Below(3) {
		one := kmsg.NewDescribeClientQuotasRequestComponent()
		one.EntityType = oneOf(a.draw, []string{"user", "client-id", "ip"})
		if one.MatchType = kmsg.QuotasMatchType(a.draw.Below(3)); one.MatchType == 0 {
			name := a.userName()
			one.Match = &name
		}
		q.Components = append(q.Components, one)
	}
	return q
}

func (a *Generator) alterClientQuotas() kmsg.Request {
	q := kmsg.NewPtrAlterClientQuotasRequest()
	q.ValidateOnly = a.draw.OneIn(4)
	for range 1 + a.draw.Below(2) {
		one := kmsg.NewAlterClientQuotasRequestEntry()
		entity, name := kmsg.NewAlterClientQuotasRequestEntryEntity(), a.userName()
		entity.Type, entity.Name = "user", &name
		op := kmsg.NewAlterClientQuotasRequestEntryOp()
		op.Key, op.Value = "producer_byte_rate", float64(1+a.draw.Below(1<<20))
		one.Entity, one.Ops = append(one.Entity, entity), append(one.Ops, op)
		q.Entries = append(q.Entries, one)
	}
	return q
}

func (a *Generator) alterUserSCRAMCredentials() kmsg.Request {
	q := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
	for range a.draw.Below(3) {
		one := kmsg.NewAlterUserSCRAMCredentialsRequestDeletion()
		one.Name, one.Mechanism = a.userName(), a.mechanism()
		q.Deletions = append(q.Deletions, one)
	}
	for range a.draw.Below(3) {
		one := kmsg.NewAlterUserSCRAMCredentialsRequestUpsertion()
		one.Name, one.Mechanism, one.Iterations = a.userName(), a.mechanism(), 4096
		one.Salt, one.SaltedPassword = []byte("salt"), []byte("password")
		q.Upsertions = append(q.Upsertions, one)
	}
	return q
}

// mechanism returns the code of SCRAM-SHA-256 or SCRAM-SHA-512, or occasionally an invalid one.
func (a *Generator) mechanism() int8 { return oneOf(a.draw, []int8{1, 1, 1, 2, 2, 2, 0, 3}) }
