package admin

import (
	"context"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/quota"
)

// ListQuotas returns the entities that match every component of filter (KIP-546). If strict is set,
// entities with additional components are excluded.
func ListQuotas(ctx context.Context, broker kmsg.Requestor, filter kadm.ClientQuotaEntity,
	strict bool) (found kadm.DescribedClientQuotas, err error) {
	q := kmsg.DescribeClientQuotasRequest{Strict: strict}
	for _, part := range filter {
		c := kmsg.DescribeClientQuotasRequestComponent{EntityType: part.Type, Match: part.Name}
		if part.Name == nil {
			c.MatchType = kmsg.QuotasMatchTypeDefault
		}
		q.Components = append(q.Components, c)
	}
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return nil, wrap("describe quotas", err)
	}
	for _, entry := range response.Entries {
		var one kadm.DescribedClientQuota
		for _, e := range entry.Entity {
			one.Entity = append(one.Entity, kadm.ClientQuotaEntityComponent{Type: e.Type, Name: e.Name})
		}
		for _, v := range entry.Values {
			one.Values = append(one.Values, kadm.ClientQuotaValue{Key: v.Key, Value: v.Value})
		}
		found = append(found, one)
	}
	return found, ResponseError("describe quotas", response.ErrorCode, nil)
}

// AlterQuotas applies ops to one entity.
func AlterQuotas(ctx context.Context, adm *kadm.Client, entity kadm.ClientQuotaEntity,
	ops []kadm.AlterClientQuotaOp) error {
	op := "change the quotas of " + FormatQuotaEntity(entity)
	entry := kadm.AlterClientQuotaEntry{Entity: entity, Ops: ops}
	responses, err := adm.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{entry})
	switch {
	case err != nil:
		return wrap(op, err)
	case len(responses) == 0:
		return wrap(op, ErrMissingResult)
	case responses[0].Err != nil:
		return &Error{Op: op, Err: responses[0].Err, Detail: responses[0].ErrMessage}
	}
	return nil
}

// FormatQuotaEntity formats an entity with "*" for a default, as in "user alice, client *".
func FormatQuotaEntity(entity kadm.ClientQuotaEntity) string {
	var parts []string
	for _, kind := range []string{quota.User, quota.ClientID, quota.IP} {
		for _, part := range entity {
			switch label := strings.TrimSuffix(kind, "-id"); {
			case part.Type != kind:
			case part.Name == nil:
				parts = append(parts, label+" *")
			default:
				parts = append(parts, label+" "+*part.Name)
			}
		}
	}
	return strings.Join(parts, ", ")
}

// QuotaValue returns an entity's quota of one kind, or 0 if it is unset.
func QuotaValue(q kadm.DescribedClientQuota, kind quota.Kind) float64 {
	for _, v := range q.Values {
		if v.Key == kind.String() {
			return v.Value
		}
	}
	return 0
}
