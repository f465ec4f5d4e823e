package model

import (
	"math"
	"reflect"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Match types of a quota filter (KIP-546).
const (
	matchesExactly = 0
	matchesDefault = 1
	matchesAny     = 2
)

// describeClientQuotas lists quotas, or returns the first error in the filter.
func (k *Kafka) describeClientQuotas(q *kmsg.DescribeClientQuotasRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeClientQuotasResponse()
	err := validateFilter(q.Components)
	response.ErrorCode, response.ErrorMessage = err.fields()
	if err == nil {
		response.ErrorMessage = new(string) // empty, not null
		response.Entries = k.matchingQuotas(q)
	}
	return response
}

func validateFilter(components []kmsg.DescribeClientQuotasRequestComponent) *apiError {
	const code = kafka.ErrInvalidRequest
	named := map[string]bool{}
	for _, c := range components {
		switch {
		case c.EntityType == "":
			return errorf(code, "Invalid empty entity type.")
		case c.EntityType != "user" && c.EntityType != "client-id" && c.EntityType != "ip":
			return errorf(kafka.ErrUnsupportedVersion, "Unsupported entity type %s", c.EntityType)
		case named[c.EntityType]:
			return errorf(code, "Entity type %s cannot appear more than once in the filter.",
				c.EntityType)
		case c.MatchType < matchesExactly || c.MatchType > matchesAny:
			return errorf(code, "Unknown match type %d", c.MatchType)
		case c.MatchType == matchesExactly && c.Match == nil:
			return errorf(code, "Request specified MATCH_TYPE_EXACT, but set match string to null.")
		case c.MatchType == matchesDefault && c.Match != nil:
			return errorf(code, "Request specified MATCH_TYPE_DEFAULT, but also specified a match string.")
		case c.MatchType == matchesAny && c.Match != nil:
			return errorf(code,
				"Request specified MATCH_TYPE_SPECIFIED, but also specified a match string.")
		}
		named[c.EntityType] = true
	}
	if named["ip"] && len(named) > 1 {
		return errorf(code, "Invalid entity filter component combination. IP filter component should "+
			"not be used with user or clientId filter component.")
	}
	return nil
}

// matchingQuotas returns the entities that match every component of a filter.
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
