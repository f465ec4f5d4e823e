package quota

import (
	"crypto/sha256"
	"encoding/hex"
	"iter"
	//tidy:allow banned-import it only parses and prints addresses
	"net/netip"
	"strings"

	"odradek/core/metadata/record"
)

// The entity types of quotas.
const (
	User     = "user"
	ClientID = "client-id"
	IP       = "ip"
)

// Rules holds the configured quotas. Only Update changes it, and the zero value has no quotas.
type Rules struct {
	rates  map[rule]Rate
	counts [Kinds]int
	// hasAliases is set if several records define one rule, such as two spellings of an address.
	hasAliases bool
}

// rule identifies a configured quota by its kind and entity. The subject is a user, or an IP
// address if the kind is Connections.
type rule struct {
	kind            Kind
	subject, client pattern
}

// pattern is the user, address or client ID part of a quota entity. The part is omitted (present is
// false), the default entity (named is false), or an exact name.
type pattern struct {
	present, named bool
	name           string
}

// Limit is the quota that applies to a client. It is immutable, so shards may share it.
type Limit struct {
	Key
	Rate Rate
	// anyClient is set if the quota comes from the default for client IDs, so that every new client ID
	// gets a bucket.
	anyClient bool
}

// Key names a bucket: all clients with the same key share one quota.
type Key struct {
	Kind Kind
	// Subject is a user, an address or a listener, depending on Kind. Subject and Client are empty if
	// the quota does not distinguish clients by them.
	Subject, Client string
	// perClient is set if the quota is tracked per client ID. It distinguishes a client whose ID is
	// empty from a quota that ignores client IDs.
	perClient bool
}

// NewRules indexes the quota records of the metadata. It skips unrecognized ones, which another
// broker may have written.
func NewRules(records iter.Seq[*record.ClientQuotaRecord]) Rules {
	var rules Rules
	for entry := range records {
		rules.add(entry)
	}
	return rules
}

// Update applies pairs of an old and a new record, either of which may be nil. If it returns false,
// the result depends on the order of all records, and the caller must use NewRules.
func (r *Rules) Update(changes [][2]*record.ClientQuotaRecord) bool {
	if r.hasAliases {
		return false
	}
	for _, change := range changes {
		if key, _, ok := parseRecord(change[0]); ok {
			delete(r.rates, key)
			r.counts[key.kind]--
		}
	}
	if len(r.rates) == 0 {
		r.rates = nil // a map never shrinks
	}
	for _, change := range changes {
		r.add(change[1])
	}
	return !r.hasAliases
}

func (r *Rules) add(entry *record.ClientQuotaRecord) {
	key, rate, ok := parseRecord(entry)
	if !ok {
		return
	}
	if r.rates == nil {
		r.rates = map[rule]Rate{}
	}
	_, exists := r.rates[key]
	r.hasAliases = r.hasAliases || exists
	r.rates[key] = rate
	r.counts[key.kind]++
}

// parseRecord returns false if a record is nil or unrecognized.
func parseRecord(entry *record.ClientQuotaRecord) (rule, Rate, bool) {
	if entry == nil {
		return rule{}, 0, false
	}
	key, known := ruleOf(entry)
	rate, valid := RateOf(entry.Value)
	return key, rate, known && valid
}

func ruleOf(entry *record.ClientQuotaRecord) (r rule, ok bool) {
	r.kind, ok = ParseKind(entry.Name)
	for _, part := range entry.Entity {
		p := pattern{present: true}
		if part.Name != nil {
			p.named, p.name = true, *part.Name
		}
		switch byAddress := r.kind == Connections; {
		case part.Type == IP && byAddress:
			p.name, _ = Address(p.name)
			r.subject = p
		case part.Type == User && !byAddress:
			r.subject = p
		case part.Type == ClientID && !byAddress:
			r.client = p
		default:
			return r, false
		}
	}
	return r, ok && len(entry.Entity) > 0
}

// Address returns the canonical form of an IP address. Other text is returned as it is, with ok
// false.
func Address(text string) (canonical string, ok bool) {
	address, err := netip.ParseAddr(text)
	if err != nil {
		return text, false
	}
	return address.Unmap().WithZone("").String(), true
}

// Has reports whether any quota of a kind is configured.
func (r *Rules) Has(kind Kind) bool { return r.counts[kind] > 0 }

// Find returns the quota for a user and client ID, or for an address if kind is Connections. It
// returns nil if there is none. The most specific rule applies. An exact name takes precedence over
// the default entity, and the default over a rule that omits that entity type. The user is compared
// before the client ID.
func (r *Rules) Find(kind Kind, subject, client string) *Limit {
	if !r.Has(kind) {
		return nil
	}
	if kind == Connections {
		subject, _ = Address(subject)
	}
	for _, s := range patterns(subject) {
		for _, c := range patterns(client) {
			rate, found := r.rates[rule{kind, s, c}]
			if rate == Unlimited {
				return nil
			}
			if found {
				key := Key{kind, s.key(subject), c.key(client), c.present}
				return &Limit{key, rate, c.present && !c.named}
			}
		}
	}
	return nil
}

// patterns returns the patterns that match a name, most specific first.
func patterns(name string) [3]pattern {
	return [3]pattern{{present: true, named: true, name: name}, {present: true}, {}}
}

// nameBytesMax limits the prefix of a name that a Key stores. A client ID may be 32 KB.
const nameBytesMax = 128

// key returns the Key component for a matching name. A long name is truncated and suffixed with its
// hash.
func (p pattern) key(name string) string {
	if !p.present {
		return ""
	}
	if len(name) <= nameBytesMax {
		return strings.Clone(name)
	}
	sum := sha256.Sum256([]byte(name))
	return name[:nameBytesMax] + hex.EncodeToString(sum[:16])
}
