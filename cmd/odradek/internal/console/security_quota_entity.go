package console

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin/impact"
	"odradek/core/quota"
)

var (
	entityTypes  = []string{quota.User, quota.ClientID, quota.IP}
	entityLabels = map[string]string{quota.User: "user", quota.ClientID: "client ID",
		quota.IP: "IP address"}
)

// entity is a user, a client ID, both, or an IP address. A nil name selects the default.
type entity []kadm.ClientQuotaEntityComponent

// typedEntity returns the entity that the user typed into the form for new quotas. As in the CLI,
// "*" selects the default.
func typedEntity(form url.Values) (entity, error) {
	exact := url.Values{}
	for _, kind := range entityTypes {
		switch name := strings.TrimSpace(form.Get(kind)); {
		case name == "":
		case name == "*":
			exact.Add("default", kind)
		case kind == quota.IP:
			if _, ok := quota.Address(name); !ok {
				return nil, errors.New("enter a single IP address, or * for the default")
			}
			fallthrough
		default:
			exact.Set(kind, name)
		}
	}
	return linkedEntity(exact)
}

// linkedEntity parses an entity from a query that entity.URL produced.
func linkedEntity(query url.Values) (e entity, err error) {
	for _, kind := range entityTypes {
		part := kadm.ClientQuotaEntityComponent{Type: kind}
		if query.Has(kind) {
			part.Name = new(query.Get(kind))
		} else if !slices.Contains(query["default"], kind) {
			continue
		}
		if len(query.Get(kind)) > nameBytesMax {
			return nil, errors.New("the " + entityLabels[kind] + " is too long")
		}
		e = append(e, part)
	}
	switch {
	case len(e) == 0:
		return nil, errors.New("enter the user, client ID or IP address that the quotas apply to")
	case len(e) > 1 && e.Part(quota.IP) != nil:
		return nil, errors.New("an IP address cannot be combined with a user or a client ID")
	}
	return e, nil
}

// URL returns path with a query that identifies the entity, even if one of its names is "*".
func (e entity) URL(path string) string {
	query := url.Values{}
	for _, part := range e {
		if part.Name == nil {
			query.Add("default", part.Type)
		} else {
			query.Set(part.Type, *part.Name)
		}
	}
	return path + "?" + query.Encode()
}

// Part returns the component of a type, or nil.
func (e entity) Part(kind string) *kadm.ClientQuotaEntityComponent {
	for i := range e {
		if e[i].Type == kind {
			return &e[i]
		}
	}
	return nil
}

// String describes the entity, as in "user alice, default client ID".
func (e entity) String() string {
	var parts []string
	for _, kind := range entityTypes {
		if part := e.Part(kind); part != nil && part.Name == nil {
			parts = append(parts, "default "+entityLabels[kind])
		} else if part != nil {
			parts = append(parts, entityLabels[kind]+" "+*part.Name)
		}
	}
	return strings.Join(parts, ", ")
}

// precedence returns the entity's rank. Quotas with a lower rank override those with a higher rank.
// A name ranks before the default, and the user before the client ID.
func (e entity) precedence() (rank int) {
	for _, kind := range entityTypes {
		rank *= 3
		if part := e.Part(kind); part == nil {
			rank += 2
		} else if part.Name == nil {
			rank++
		}
	}
	return rank
}

func (e entity) onlyDefaults() bool {
	return impact.OnlyDefaults(kadm.ClientQuotaEntity(e))
}
