package model

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/order"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Quota is one quota of an entity.
type Quota struct {
	Entity QuotaEntity
	Key    string
	// Bits is the value, encoded with math.Float64bits.
	Bits uint64
}

// QuotaEntity identifies what a quota applies to. Its components are sorted by type (client-id, ip
// or user), and each type appears at most once.
type QuotaEntity []QuotaName

// QuotaName is one component of an entity. Name is nil for the default entity.
type QuotaName struct {
	Type string
	Name *string
}

// text formats an entity. named is the format string for a component with a name, and unnamed the
// one for a default component.
func (e QuotaEntity) text(named, unnamed string) string {
	var parts []string
	for _, part := range e {
		if part.Name == nil {
			parts = append(parts, fmt.Sprintf(unnamed, part.Type))
		} else {
			parts = append(parts, fmt.Sprintf(named, part.Type, *part.Name))
		}
	}
	return strings.Join(parts, ", ")
}

// id returns a unique sort key for the entity.
func (e QuotaEntity) id() string { return e.text("%q=%q", "%q=null") }

func quotaEntity(requested kmsg.AlterClientQuotasRequestEntry) (e QuotaEntity) {
	for _, part := range requested.Entity {
		e = slices.DeleteFunc(e, func(earlier QuotaName) bool { return earlier.Type == part.Type })
		e = append(e, QuotaName{part.Type, part.Name})
	}
	order.Sort(e, func(a, b QuotaName) int { return strings.Compare(a.Type, b.Type) })
	return e
}

// alterClientQuotas sets and removes quotas. The response has one entry per distinct entity.
func (k *Kafka) alterClientQuotas(q *kmsg.AlterClientQuotasRequest) kmsg.Response {
	if k.Broker.Apache {
		return nil // not checked: Apache Kafka's response order is unspecified
	}
	response := kmsg.NewPtrAlterClientQuotasResponse()
	for i, requested := range q.Entries {
		e := quotaEntity(requested)
		same := func(o kmsg.AlterClientQuotasRequestEntry) bool { return quotaEntity(o).id() == e.id() }
		if slices.ContainsFunc(q.Entries[:i], same) {
			continue
		}
		err, keys := validateQuotaEntity(e), map[string]bool{}
		for _, op := range requested.Ops {
			if keys[op.Key] = true; err == nil && !op.Remove {
				err = validateQuota(e[0], op)
			}
		}
		if len(keys) < len(requested.Ops) || slices.ContainsFunc(q.Entries[i+1:], same) {
			err = errorf(kafka.ErrInvalidRequest,
				"Ignoring duplicate entity ClientQuotaEntity(entries={%s})", e.text("%s=%s", "%s=null"))
		}
		if err == nil && !q.ValidateOnly {
			k.setQuotas(e, requested.Ops)
		}
		one := kmsg.NewAlterClientQuotasResponseEntry()
		one.ErrorCode, one.ErrorMessage = err.fields()
		for _, part := range e {
			one.Entity = append(one.Entity,
				kmsg.AlterClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
		}
		response.Entries = append(response.Entries, one)
	}
	return response
}

func (k *Kafka) setQuotas(e QuotaEntity, ops []kmsg.AlterClientQuotasRequestEntryOp) {
	for _, op := range ops {
		k.Quotas = slices.DeleteFunc(k.Quotas, func(old Quota) bool {
			return old.Entity.id() == e.id() && old.Key == op.Key
		})
		if !op.Remove {
			k.Quotas = append(k.Quotas, Quota{e, op.Key, math.Float64bits(op.Value)})
		}
	}
	order.Sort(k.Quotas, func(a, b Quota) int {
		return strings.Compare(a.Entity.id()+" "+a.Key, b.Entity.id()+" "+b.Key)
	})
}

func validateQuotaEntity(e QuotaEntity) *apiError {
	const code = kafka.ErrInvalidRequest
	for _, part := range e {
		switch {
		case !slices.Contains([]string{"user", "client-id", "ip"}, part.Type):
			return errorf(code, "Unhandled client quota entity type: %s", part.Type)
		case part.Name != nil && *part.Name == "":
			return errorf(code, "Empty %s not supported", part.Type)
		}
	}
	switch {
	case len(e) == 0:
		return errorf(code, "Invalid empty client quota entity")
	case len(e) > 1 && slices.ContainsFunc(e, func(part QuotaName) bool { return part.Type == "ip" }):
		return errorf(code, "Invalid quota entity combination, IP entity shouldnot be combined with "+
			"User or ClientId")
	}
	return nil
}

func validateQuota(first QuotaName, op kmsg.AlterClientQuotasRequestEntryOp) *apiError {
	const code = kafka.ErrInvalidRequest
	whole := []string{"producer_byte_rate", "consumer_byte_rate"}
	fractional := []string{"request_percentage", "controller_mutation_rate"}
	most, kind := float64(math.MaxInt64), "a LONG"
	if first.Type == "ip" {
		whole, fractional, most, kind = []string{"connection_creation_rate"}, nil, math.MaxInt32, "an INT"
		if first.Name != nil {
			if _, err := netip.ParseAddr(*first.Name); err != nil {
				return errorf(code, "%s is not a valid IP or resolvable host.", *first.Name)
			}
		}
	}
	switch {
	case !slices.Contains(whole, op.Key) && !slices.Contains(fractional, op.Key):
		return errorf(code, "Invalid configuration key %s", op.Key)
	case math.IsNaN(op.Value) || math.IsInf(op.Value, 0):
		return errorf(code, "Quota %s must be a finite number", op.Key)
	case op.Value <= 0:
		return errorf(code, "Quota %s must be greater than 0", op.Key)
	case slices.Contains(fractional, op.Key):
	case op.Value > most:
		return errorf(code, "Proposed value for %s is too large for %s.", op.Key, kind)
	case math.Mod(op.Value, 1) > 1e-6:
		return errorf(code, "%s cannot be a fractional value.", op.Key)
	}
	return nil
}
