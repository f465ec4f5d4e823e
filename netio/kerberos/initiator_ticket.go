package kerberos

import (
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

type principal struct {
	types.PrincipalName
	realm string
}

func newPrincipal(nameType int32, realm string, parts ...string) principal {
	return principal{types.PrincipalName{NameType: nameType, NameString: parts}, realm}
}

// ticketGranter returns the name of the TGT that the KDC of issuer grants for the KDC of realm.
func ticketGranter(realm, issuer string) principal {
	return newPrincipal(nametype.KRB_NT_SRV_INST, issuer, "krbtgt", realm)
}

func (p principal) is(other principal) bool {
	return p.realm == other.realm && slices.Equal(p.NameString, other.NameString)
}

func (p principal) String() string {
	if p.realm == "" {
		return ""
	}
	return strings.Join(p.NameString, "/") + "@" + p.realm
}

// ticket is a Kerberos ticket with its session key. It is immutable.
type ticket struct {
	sealed         messages.Ticket
	key            types.EncryptionKey
	client, server principal
	end, renewTill time.Time
	// renewAt is when half of the lifetime has passed.
	renewAt time.Time
}

func (t *ticket) validAt(now time.Time) bool { return t != nil && now.Before(t.end) }

// halfLife returns half of the remaining lifetime.
func (t *ticket) halfLife(now time.Time) time.Duration { return max(t.end.Sub(now)/2, retryPause) }

// grantsFor returns the realm whose KDC accepts t as a TGT, or "" for a service ticket.
func (t *ticket) grantsFor() string {
	if parts := t.server.NameString; len(parts) == 2 && parts[0] == "krbtgt" {
		return parts[1]
	}
	return ""
}
