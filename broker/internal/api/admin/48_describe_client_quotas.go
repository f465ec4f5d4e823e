package admin

import (
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// DescribeClientQuotas (key 48) lists the quotas of users, client IDs and IP addresses. An invalid
// filter is rejected with Kafka's message. Source: KIP-546.
func (h *Handler) describeClientQuotas(t *task.Task, _ *session.Request,
	body *kmsg.DescribeClientQuotasRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeClientQuotasResponse()
	code, problem := checkQuotaFilter(body.Components)
	response.ErrorCode, response.ErrorMessage = int16(code), &problem
	if code == kafka.None {
		response.Entries = h.listQuotas(t, body)
	}
	return response
}

// listQuotas returns the quotas that match a filter, grouped by entity.
func (h *Handler) listQuotas(t *task.Task, filter *kmsg.DescribeClientQuotasRequest) (
	entries []kmsg.DescribeClientQuotasResponseEntry) {
	// Start with an empty list, because a null list is sent only with an error.
	entries = []kmsg.DescribeClientQuotasResponseEntry{}
	var last []record.QuotaEntity
	for quota := range h.Image.Quotas() {
		t.Pace(1)
		if !matchesFilter(filter, quota.Entity) {
			continue
		}
		if len(entries) == 0 || !sameEntity(last, quota.Entity) {
			item := kmsg.NewDescribeClientQuotasResponseEntry()
			for _, e := range quota.Entity {
				item.Entity = append(item.Entity,
					kmsg.DescribeClientQuotasResponseEntryEntity{Type: e.Type, Name: e.Name})
			}
			entries, last = append(entries, item), quota.Entity
		}
		value := kmsg.DescribeClientQuotasResponseEntryValue{Key: quota.Name}
		//tidy:allow float a protocol field that is only copied
		value.Value = math.Float64frombits(uint64(quota.Value))
		values := &entries[len(entries)-1].Values
		*values = append(*values, value)
	}
	return entries
}

// matchesFilter reports whether an entity matches every component of a filter. A strict filter
// allows no additional components.
func matchesFilter(filter *kmsg.DescribeClientQuotasRequest, entity []record.QuotaEntity) bool {
	if filter.Strict && len(entity) != len(filter.Components) {
		return false
	}
	for _, c := range filter.Components {
		if !slices.ContainsFunc(entity, func(e record.QuotaEntity) bool {
			return e.Type == c.EntityType && (c.MatchType == matchAny || sameName(e.Name, c.Match))
		}) {
			return false
		}
	}
	return true
}

// sameEntity reports whether two quota entities have the same components, in any order.
func sameEntity(a, b []record.QuotaEntity) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(item record.QuotaEntity) bool {
		return !slices.ContainsFunc(b, func(other record.QuotaEntity) bool {
			return item.Type == other.Type && sameName(item.Name, other.Name)
		})
	})
}

func sameName(a, b *string) bool { return a == b || a != nil && b != nil && *a == *b }

// Match types of a filter component.
const (
	matchExactly = 0
	matchDefault = 1
	matchAny     = 2
)

// entityTypeBytesMax is the longest invalid entity type that an error message quotes. The limit
// keeps the message within the 16-bit string length of version 0.
const entityTypeBytesMax = 255

func checkQuotaFilter(components []kmsg.DescribeClientQuotasRequestComponent) (kafka.ErrorCode,
	string) {
	seen := map[string]bool{}
	for _, c := range components {
		switch c.EntityType {
		case "":
			return kafka.ErrInvalidRequest, "Invalid empty entity type."
		case "user", "client-id", "ip":
		default:
			if len(c.EntityType) > entityTypeBytesMax {
				return kafka.ErrUnsupportedVersion, "Unsupported entity type"
			}
			return kafka.ErrUnsupportedVersion, "Unsupported entity type " + c.EntityType
		}
		if seen[c.EntityType] {
			return kafka.ErrInvalidRequest, "Entity type " + c.EntityType +
				" cannot appear more than once in the filter."
		}
		seen[c.EntityType] = true
		switch {
		case c.MatchType < matchExactly || c.MatchType > matchAny:
			return kafka.ErrInvalidRequest, fmt.Sprintf("Unknown match type %d", c.MatchType)
		case c.MatchType == matchExactly && c.Match == nil:
			return kafka.ErrInvalidRequest,
				"Request specified MATCH_TYPE_EXACT, but set match string to null."
		case c.MatchType == matchDefault && c.Match != nil:
			return kafka.ErrInvalidRequest,
				"Request specified MATCH_TYPE_DEFAULT, but also specified a match string."
		case c.MatchType == matchAny && c.Match != nil:
			return kafka.ErrInvalidRequest,
				"Request specified MATCH_TYPE_SPECIFIED, but also specified a match string."
		}
	}
	if seen["ip"] && len(seen) > 1 {
		return kafka.ErrInvalidRequest, "Invalid entity filter component combination. IP filter" +
			" component should not be used with user or clientId filter component."
	}
	return kafka.None, ""
}
