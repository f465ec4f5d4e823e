package model

import (
	"math"
	"reflect"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Ways in which a filter picks the clients of a quota. Source: KIP-546.
const (
	matchesExactly = 0
	matchesDefault = 1
	matchesAny     = 2
)

// describeClientQuotas lists quotas. What is wrong with a filter is told, the first of it.
func (k *Kafka) describeClientQuotas(q *kmsg.DescribeClientQuotasRequest) kmsg.Response {
	answer := kmsg.NewPtrDescribeClientQuotasResponse()
	why := refuseFilter(q.Components)
	answer.ErrorCode, answer.ErrorMessage = why.answer()
	if why == nil {
		answer.ErrorMessage = new(string) // empty, not null
		answer.Entries = k.matchingQuotas(q)
	}
	return answer
}

func refuseFilter(components []kmsg.DescribeClientQuotasRequestComponent) *refusal {
	const code = kafka.ErrInvalidRequest
	named := map[string]bool{}
	for _, c := range components {
		switch {
		case c.EntityType == "":
			return refuse(code, "Invalid empty entity type.")
		case c.EntityType != "user" && c.EntityType != "client-id" && c.EntityType != "ip":
			return refuse(kafka.ErrUnsupportedVersion, "Unsupported entity type %s", c.EntityType)
		case named[c.EntityType]:
			return refuse(code, "Entity type %s cannot appear more than once in the filter.",
				c.EntityType)
		case c.MatchType < matchesExactly || c.MatchType > matchesAny:
			return refuse(code, "Unknown match type %d", c.MatchType)
		case c.MatchType == matchesExactly && c.Match == nil:
			return refuse(code, "Request specified MATCH_TYPE_EXACT, but set match string to null.")
		case c.MatchType == matchesDefault && c.Match != nil:
			return refuse(code, "Request specified MATCH_TYPE_DEFAULT, but also specified a match string.")
		case c.MatchType == matchesAny && c.Match != nil:
			return refuse(code,
				"Request specified MATCH_TYPE_SPECIFIED, but also specified a match string.")
		}
		named[c.EntityType] = true
	}
	if named["ip"] && len(named) > 1 {
		return refuse(code, "Invalid entity filter component combination. IP filter component should "+
			"not be used with user or clientId filter component.")
	}
	return nil
}

// matchingQuotas lists the entities that have each component of a filter.
func (k *Kafka) matchingQuotas(
	q *kmsg.DescribeClientQuotasRequest) []kmsg.DescribeClientQuotasResponseEntry {
	entries := []kmsg.DescribeClientQuotasResponseEntry{}
	for i, quota := range k.Quotas {
		one, matches := kmsg.NewDescribeClientQuotasResponseEntry(), 0
		for _, part := range quota.Entity {
			one.Entity = append(one.Entity,
				kmsg.DescribeClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
			for _, c := range q.Components {
				if c.EntityType == part.Type &&
					(c.MatchType == matchesAny || reflect.DeepEqual(c.Match, part.Name)) {
					matches++
				}
			}
		}
		if matches < len(q.Components) || q.Strict && matches < len(quota.Entity) {
			continue
		}
		if i == 0 || k.Quotas[i-1].Entity.id() != quota.Entity.id() {
			entries = append(entries, one)
		}
		last := &entries[len(entries)-1]
		last.Values = append(last.Values, kmsg.DescribeClientQuotasResponseEntryValue{Key: quota.Key,
			Value: math.Float64frombits(quota.Bits)})
	}
	return entries
}
