package controller

import (
	"fmt"
	"math"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/quota"
)

const (
	// quotasMax bounds the quotas of the cluster: every shard keeps an index of them.
	quotasMax = 100_000
	// quotaNamesBytesMax bounds the sum of their entities' names: each may have 32 KB.
	quotaNamesBytesMax = 32 << 20
	// The bits of 2^63 and of 2^31 - 1 as doubles. Positive doubles are ordered as their bits are.
	longMaxDouble, intMaxDouble = 0x43e0000000000000, 0x41dfffffffc00000
)

// AlterClientQuotas decides an AlterClientQuotas request, versions 0 to 1 (KIP-546).
//
// An entity is altered as a whole or not at all. What is wrong with it is INVALID_REQUEST, in
// Kafka's words; one quota too many is POLICY_VIOLATION. An entity that is named twice is refused
// and answered once. An ip must be an address: host names are not resolved. With validate_only the
// answer is the same and there are no records.
func AlterClientQuotas(v View, _ *kafka.Caller, request *kmsg.AlterClientQuotasRequest) (
	[]record.Record, *kmsg.AlterClientQuotasResponse) {
	response := request.ResponseKind().(*kmsg.AlterClientQuotasResponse)
	a := newQuotaAlteration(v.Image)
	entities, names := make([]quotaEntity, len(request.Entries)), newNames(len(request.Entries))
	for i := range entities {
		entities[i] = newQuotaEntity(request.Entries[i].Entity)
		names.add(entities[i].format("%q"))
	}
	answered := map[string]bool{}
	for i, entity := range entities {
		name, ops := entity.format("%q"), request.Entries[i].Ops
		switch {
		case answered[name]:
		case names.isDuplicate(name) || repeatsKey(ops):
			response.Entries = append(response.Entries, entity.answer(faultf(kafka.ErrInvalidRequest,
				"Ignoring duplicate entity ClientQuotaEntity(entries={%s})", entity.format("%s"))))
		default:
			response.Entries = append(response.Entries, entity.answer(a.alter(entity, ops)))
		}
		answered[name] = true
	}
	if problem := checkRecords(a.records); problem != nil {
		for i := range response.Entries {
			response.Entries[i].ErrorCode, response.Entries[i].ErrorMessage = problem.answer()
		}
		return nil, response
	}
	if request.ValidateOnly {
		return nil, response
	}
	return a.records, response
}

func repeatsKey(ops []kmsg.AlterClientQuotasRequestEntryOp) bool {
	keys := newNames(len(ops))
	for _, op := range ops {
		keys.add(op.Key)
	}
	return len(keys.duplicates()) > 0
}

// quotaAlteration is one request in work.
type quotaAlteration struct {
	image   *image.Image
	records []record.Record
	// count and bytes are the quotas that there are or that were added, and their names' length.
	count, bytes int
}

func newQuotaAlteration(img *image.Image) *quotaAlteration {
	a := &quotaAlteration{image: img}
	for r := range img.Quotas() {
		a.count, a.bytes = a.count+1, a.bytes+quotaEntity(r.Entity).bytes()
	}
	return a
}

// alter decides one entity. A record that would change nothing is left out.
func (a *quotaAlteration) alter(e quotaEntity, ops []kmsg.AlterClientQuotasRequestEntryOp) *fault {
	if problem := e.check(); problem != nil {
		return problem
	}
	records, added := a.records, 0
	for _, op := range ops {
		r := &record.ClientQuotaRecord{Entity: e, Name: op.Key, Remove: op.Remove}
		if !op.Remove {
			//tidy:allow float the protocol has one, and only its bits are used
			r.Value = int64(math.Float64bits(op.Value))
			if problem := checkQuota(r); problem != nil {
				return problem
			}
		}
		if _, known := quota.ParseKind(op.Key); !known {
			continue
		}
		switch old := a.image.Quota(r); {
		case old == nil && !r.Remove:
			records, added = append(records, r), added+1
		case old != nil && (r.Remove || old.Value != r.Value):
			records = append(records, r)
		}
	}
	count, bytes := a.count+added, a.bytes+added*e.bytes()
	if added > 0 && (count > quotasMax || bytes > quotaNamesBytesMax) {
		return faultf(kafka.ErrPolicyViolation, "The request exceeds the cluster's limit of %d quotas"+
			" or %d bytes of entity names.", quotasMax, quotaNamesBytesMax)
	}
	a.records, a.count, a.bytes = records, count, bytes
	return nil
}

// checkQuota checks a record that sets a quota. A host name that Kafka has accepted as an ip can
// therefore still be removed.
func checkQuota(r *record.ClientQuotaRecord) *fault {
	const code = kafka.ErrInvalidRequest
	byAddress := r.Entity[0].Type == quota.IP
	if name := r.Entity[0].Name; byAddress && name != nil {
		if _, ok := quota.Address(*name); !ok {
			return faultf(code, "%s is not a valid IP or resolvable host.", *name)
		}
	}
	kind, known := quota.ParseKind(r.Name)
	rate, positive := quota.RateOf(r.Value)
	switch {
	case !known || byAddress != (kind == quota.Connections):
		return faultf(code, "Invalid configuration key %s", r.Name)
	case !positive:
		return faultf(code, "Quota %s must be greater than 0", r.Name)
	case kind == quota.RequestTime || kind == quota.Mutations:
	case byAddress && r.Value > intMaxDouble:
		return faultf(code, "Proposed value for %s is too large for an INT.", r.Name)
	case r.Value > longMaxDouble:
		return faultf(code, "Proposed value for %s is too large for a LONG.", r.Name)
	case rate != quota.Unlimited && rate%quota.One != 0:
		return faultf(code, "%s cannot be a fractional value.", r.Name)
	}
	return nil
}

// quotaEntity has each type once, in order.
type quotaEntity []record.QuotaEntity

// newQuotaEntity keeps the last name of a type that is given twice, as Kafka does.
func newQuotaEntity(parts []kmsg.AlterClientQuotasRequestEntryEntity) (e quotaEntity) {
	byType := order.NewMap[string, *string](strings.Compare)
	for _, part := range parts {
		byType.Put(part.Type, part.Name)
	}
	for kind, name := range byType.Entries() {
		e = append(e, record.QuotaEntity{Type: kind, Name: name})
	}
	return e
}

func (e quotaEntity) check() *fault {
	const code = kafka.ErrInvalidRequest
	if len(e) == 0 {
		return faultf(code, "Invalid empty client quota entity")
	}
	byAddress := false
	for _, part := range e {
		if part.Type != quota.User && part.Type != quota.ClientID && part.Type != quota.IP {
			return faultf(code, "Unhandled client quota entity type: %s", part.Type)
		}
		if part.Name != nil && *part.Name == "" {
			return faultf(code, "Empty %s not supported", part.Type)
		}
		if part.Name != nil && len(*part.Name) > configValueBytesMax {
			return faultf(code, "The %s name is longer than %d bytes", part.Type, configValueBytesMax)
		}
		byAddress = byAddress || part.Type == quota.IP
	}
	if byAddress && len(e) > 1 {
		return faultf(code, "Invalid quota entity combination, IP entity shouldnot be combined with"+
			" User or ClientId") // Kafka's spelling
	}
	return nil
}

// format writes types and names with a verb of fmt.
func (e quotaEntity) format(verb string) string {
	parts := make([]string, len(e))
	for i, part := range e {
		name := "null"
		if part.Name != nil {
			name = fmt.Sprintf(verb, *part.Name)
		}
		parts[i] = fmt.Sprintf(verb, part.Type) + "=" + name
	}
	return strings.Join(parts, ", ")
}

func (e quotaEntity) bytes() (sum int) {
	for _, part := range e {
		if part.Name != nil {
			sum += len(*part.Name)
		}
	}
	return sum
}

func (e quotaEntity) answer(problem *fault) kmsg.AlterClientQuotasResponseEntry {
	entry := kmsg.NewAlterClientQuotasResponseEntry()
	entry.ErrorCode, entry.ErrorMessage = problem.answer()
	for _, part := range e {
		entry.Entity = append(entry.Entity,
			kmsg.AlterClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
	}
	return entry
}
