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
	// quotasMax limits the number of quotas, because every shard keeps an index of them.
	quotasMax = 100_000
	// quotaNamesBytesMax limits the total size of entity names, each of which may be 32 KB.
	quotaNamesBytesMax = 32 << 20
	// These are the bit patterns of 2^63 and 2^31 - 1 as doubles. Positive doubles compare in the same
	// order as their bit patterns.
	longMaxDouble, intMaxDouble = 0x43e0000000000000, 0x41dfffffffc00000
	// exponentDouble has the bits that are all set in an infinity or a NaN.
	exponentDouble = 0x7ff << 52
)

// AlterClientQuotas handles an AlterClientQuotas request, versions 0 to 1 (KIP-546).
//
// Each entity is altered atomically. An invalid entity gets INVALID_REQUEST with Kafka's message,
// and one that exceeds the quota limit gets POLICY_VIOLATION. A duplicate entity is rejected and
// appears once in the response. An "ip" entity must be an IP address: host names are not resolved.
// With validate_only the response is the same, but there are no records.
func AlterClientQuotas(v View, _ *kafka.Caller, request *kmsg.AlterClientQuotasRequest) (
	[]record.Record, *kmsg.AlterClientQuotasResponse) {
	response := request.ResponseKind().(*kmsg.AlterClientQuotasResponse)
	a := newQuotaAlteration(v.Image)
	entities, names := make([]quotaEntity, len(request.Entries)), newNames(len(request.Entries))
	for i := range entities {
		entities[i] = newQuotaEntity(request.Entries[i].Entity)
		names.add(entities[i].format("%q"))
	}
	seen := map[string]bool{}
	for i, entity := range entities {
		name, ops := entity.format("%q"), request.Entries[i].Ops
		switch {
		case seen[name]:
		case names.isDuplicate(name) || repeatsKey(ops):
			response.Entries = append(response.Entries, entity.responseEntry(faultf(kafka.ErrInvalidRequest,
				"Ignoring duplicate entity ClientQuotaEntity(entries={%s})", entity.format("%s"))))
		default:
			response.Entries = append(response.Entries, entity.responseEntry(a.alter(entity, ops)))
		}
		seen[name] = true
	}
	if problem := checkRecords(a.records); problem != nil {
		for i := range response.Entries {
			response.Entries[i].ErrorCode, response.Entries[i].ErrorMessage = problem.fields()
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

// quotaAlteration is the state of one AlterClientQuotas request.
type quotaAlteration struct {
	image   *image.Image
	records []record.Record
	// count is the number of quotas, including those that this request has added so far. bytes is the
	// total size of their entity names.
	count, bytes int
}

func newQuotaAlteration(img *image.Image) *quotaAlteration {
	usage := img.Usage()
	return &quotaAlteration{image: img, count: usage.Quotas, bytes: usage.QuotaNameBytes}
}

// alter validates and applies the operations on one entity. It omits records that change nothing.
func (a *quotaAlteration) alter(e quotaEntity, ops []kmsg.AlterClientQuotasRequestEntryOp) *fault {
	if problem := e.check(); problem != nil {
		return problem
	}
	records, added := a.records, 0
	for _, op := range ops {
		r := &record.ClientQuotaRecord{Entity: e, Name: op.Key, Remove: op.Remove}
		if !op.Remove {
			//tidy:allow float a protocol field, of which only the bits are used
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

// checkQuota validates a record that sets a quota. Removals are not validated, so a host name that
// Kafka accepted as an "ip" entity can still be removed.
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
	case r.Value&exponentDouble == exponentDouble:
		return faultf(code, "Quota %s must be a finite number", r.Name)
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

// quotaEntity is a list of entity parts, sorted by type and with each type at most once.
type quotaEntity []record.QuotaEntity

// newQuotaEntity builds an entity from a request. If a type is given twice, the last name wins, as
// in Kafka.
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
			" User or ClientId") // "shouldnot" is Kafka's typo
	}
	return nil
}

// format formats the types and names with a fmt verb.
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

func (e quotaEntity) responseEntry(problem *fault) kmsg.AlterClientQuotasResponseEntry {
	entry := kmsg.NewAlterClientQuotasResponseEntry()
	entry.ErrorCode, entry.ErrorMessage = problem.fields()
	for _, part := range e {
		entry.Entity = append(entry.Entity,
			kmsg.AlterClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
	}
	return entry
}
