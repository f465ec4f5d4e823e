package restore

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/tiered"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// entriesMax limits the ACLs or credentials in a request.
const entriesMax = 1000

// ACLs returns the entries that Apply will create.
func (p *Plan) ACLs() (entries []acl.Entry) {
	if p.backup == nil {
		return nil
	}
	for _, a := range p.backup.acls {
		entries = append(entries, acl.Entry{Principal: a.Principal, Host: a.Host,
			Pattern: acl.Pattern{Resource: acl.ResourceType(a.ResourceType),
				Type: acl.PatternType(a.PatternType), Name: a.Resource},
			Operation: acl.Operation(a.Operation), Permission: acl.Permission(a.Permission)})
	}
	return entries
}

// planACLs checks that the cluster enforces ACLs. Creating one that exists has no effect.
func (p *Plan) planACLs(t *task.Task) error {
	if len(p.backup.acls) == 0 {
		return nil
	}
	q := kmsg.NewPtrDescribeACLsRequest()
	q.ResourceType, q.ResourcePatternType = kmsg.ACLResourceTypeCluster, kmsg.ACLResourcePatternTypeAny
	q.Operation, q.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	err := call(t, p.client, q, func(r *kmsg.DescribeACLsResponse) error {
		return codeError(r.ErrorCode, r.ErrorMessage)
	})
	if errors.Is(err, kafka.ErrSecurityDisabled) {
		p.objectf("the lost cluster had ACLs, but this one has no authorizer, so every client could " +
			"read the restored records")
		p.backup.acls, p.backup.skipsACLs, err = nil, true, nil
	}
	return wrap(err, "read the ACLs")
}

// reportACLs warns that a restore by name lacks the ACLs that another cluster had, unless a restore
// of the whole cluster has created them.
func (p *Plan) reportACLs(t *task.Task) error {
	generation := int64(0)
	for _, topic := range p.pending() {
		if !p.isCurrent(topic.directory) {
			generation = max(generation, topic.directory.Topic.Generation)
		}
	}
	if generation == 0 {
		return nil
	}
	state, err := p.readBackupState(t, p.Generation)
	if err != nil || state.Prepared && !state.SkippedACLs {
		return err
	}
	stored, err := p.client.Bucket.Backup(t, generation)
	if len(stored.ACLs) > 0 {
		p.Risks = append(p.Risks, fmt.Sprintf("the cluster of generation %d had ACLs, and a restore by "+
			"name restores none; create them first, or pass --all", generation))
	} else if tiered.IsCorruption(err) {
		p.Risks = append(p.Risks, fmt.Sprintf("the cluster of generation %d may have had ACLs, and a "+
			"restore by name restores none, so the records may be unprotected; create them first. Its "+
			"metadata backup is unreadable: %v", generation, err))
		return nil
	}
	return err
}

// createACLs creates the ACLs of the cluster resource, or all others. DENY entries come first, so
// that no prefix of the list allows more than the whole.
func (p *Plan) createACLs(t *task.Task, ofCluster bool) error {
	var creations []kmsg.CreateACLsRequestCreation
	for _, permission := range []acl.Permission{acl.Deny, acl.Allow} {
		for _, e := range p.ACLs() {
			if e.Permission == permission && e.Resource == acl.Cluster == ofCluster {
				creations = append(creations, kmsg.CreateACLsRequestCreation{
					ResourceType: kmsg.ACLResourceType(e.Resource), ResourceName: e.Name,
					ResourcePatternType: kmsg.ACLResourcePatternType(e.Type), Principal: e.Principal,
					Host: e.Host, Operation: kmsg.ACLOperation(e.Operation),
					PermissionType: kmsg.ACLPermissionType(e.Permission)})
			}
		}
	}
	for part := range slices.Chunk(creations, entriesMax) {
		q := kmsg.NewPtrCreateACLsRequest()
		q.Creations = part
		err := call(t, p.client, q, func(r *kmsg.CreateACLsResponse) (err error) {
			for _, result := range r.Results {
				err = cmp.Or(err, codeError(result.ErrorCode, result.ErrorMessage))
			}
			return err
		})
		if err != nil {
			return wrap(err, "create the ACLs")
		}
	}
	return nil
}

// quotaKey identifies a quota, whatever the order of its entity's parts.
func quotaKey(entity []remote.QuotaEntity, name string) string {
	parts := []string{name}
	for _, e := range entity {
		if parts = append(parts, e.Type); e.Name != nil {
			parts[len(parts)-1] += "=" + *e.Name
		}
	}
	slices.Sort(parts)
	return fmt.Sprintf("%q", parts)
}

// planQuotas keeps the quotas that the cluster has not set.
func (p *Plan) planQuotas(t *task.Task) error {
	if len(p.backup.quotas) == 0 {
		return nil
	}
	set := map[string]bool{}
	err := call(t, p.client, kmsg.NewPtrDescribeClientQuotasRequest(),
		func(r *kmsg.DescribeClientQuotasResponse) error {
			for _, entry := range r.Entries {
				var entity []remote.QuotaEntity
				for _, e := range entry.Entity {
					entity = append(entity, remote.QuotaEntity{Type: e.Type, Name: e.Name})
				}
				for _, value := range entry.Values {
					set[quotaKey(entity, value.Key)] = true
				}
			}
			return codeError(r.ErrorCode, r.ErrorMessage)
		})
	p.backup.quotas = slices.DeleteFunc(p.backup.quotas,
		func(q remote.Quota) bool { return set[quotaKey(q.Entity, q.Name)] })
	return wrap(err, "read the quotas")
}

func (p *Plan) setQuotas(t *task.Task) error {
	return each(t, len(p.backup.quotas), func(t *task.Task, i int) error {
		quota := p.backup.quotas[i]
		entry := kmsg.AlterClientQuotasRequestEntry{Ops: []kmsg.AlterClientQuotasRequestEntryOp{
			//tidy:allow float a protocol field that is only copied
			{Key: quota.Name, Value: math.Float64frombits(quota.Bits)}}}
		for _, e := range quota.Entity {
			entry.Entity = append(entry.Entity,
				kmsg.AlterClientQuotasRequestEntryEntity{Type: e.Type, Name: e.Name})
		}
		q := kmsg.NewPtrAlterClientQuotasRequest()
		q.Entries = append(q.Entries, entry)
		err := call(t, p.client, q, func(r *kmsg.AlterClientQuotasResponse) (err error) {
			for _, result := range r.Entries {
				err = cmp.Or(err, codeError(result.ErrorCode, result.ErrorMessage))
			}
			return err
		})
		return wrap(err, "set the quota %s", quotaKey(quota.Entity, quota.Name))
	})
}

// planCredentials keeps the credentials of users that the cluster does not have. An existing user
// gets none, because another mechanism would bring back an old password.
func (p *Plan) planCredentials(t *task.Task) error {
	b := p.backup
	if len(b.credentials) == 0 {
		return nil
	}
	mechanisms := map[string][]int8{}
	err := call(t, p.client, kmsg.NewPtrDescribeUserSCRAMCredentialsRequest(),
		func(r *kmsg.DescribeUserSCRAMCredentialsResponse) error {
			for _, user := range r.Results {
				for _, info := range user.CredentialInfos {
					mechanisms[user.User] = append(mechanisms[user.User], info.Mechanism)
				}
			}
			return codeError(r.ErrorCode, r.ErrorMessage)
		})
	var kept []string
	b.credentials = slices.DeleteFunc(b.credentials, func(c remote.Credential) bool {
		_, begun := slices.BinarySearch(b.state.Users, c.User)
		if !begun && mechanisms[c.User] != nil {
			kept = append(kept, c.User)
			return true
		}
		return slices.Contains(mechanisms[c.User], c.Mechanism)
	})
	for _, user := range slices.Compact(kept) {
		p.warnf("user %s exists, and keeps the password that it has in this cluster", user)
	}
	for _, c := range b.credentials {
		b.state.Users = append(b.state.Users, c.User)
	}
	slices.Sort(b.state.Users)
	b.state.Users = slices.Compact(b.state.Users)
	return wrap(err, "read the users")
}

// createCredentials sends a request per mechanism, because a request may name a user only once.
func (p *Plan) createCredentials(t *task.Task) error {
	for mechanism := int8(1); mechanism <= 2; mechanism++ {
		var upsertions []kmsg.AlterUserSCRAMCredentialsRequestUpsertion
		for _, c := range p.backup.credentials {
			if c.Mechanism != mechanism {
				continue
			}
			u := kmsg.AlterUserSCRAMCredentialsRequestUpsertion{Name: c.User, Mechanism: c.Mechanism,
				Iterations: c.Iterations, Salt: c.Salt}
			for range 4 {
				u.SaltedPassword = binary.BigEndian.AppendUint64(u.SaltedPassword,
					p.client.Bucket.Random.Uint64())
			}
			remote.WriteStoredKeys(&u, c.StoredKey, c.ServerKey)
			upsertions = append(upsertions, u)
		}
		for part := range slices.Chunk(upsertions, entriesMax) {
			q := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
			q.Upsertions = part
			err := call(t, p.client, q, func(r *kmsg.AlterUserSCRAMCredentialsResponse) (err error) {
				for _, result := range r.Results {
					err = cmp.Or(err, wrap(codeError(result.ErrorCode, result.ErrorMessage),
						"user %s", result.User))
				}
				return err
			})
			if err != nil {
				return wrap(err, "restore the credentials")
			}
		}
	}
	return nil
}
