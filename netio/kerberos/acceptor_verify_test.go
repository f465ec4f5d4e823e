package kerberos

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/types"

	"odradek/core/sasl"
	"odradek/dev/testkit/suite"
)

var broker = serviceKey("kafka/h", 2, aes256)

func TestTickets(t *testing.T) {
	weak, http := serviceKey("kafka/h", 2, rc4), serviceKey("http/h", 2, aes256)
	other := serviceKey("kafka/other", 2, aes256)
	f := newFixture(t, "kafka/h", "clockskew = 60", broker, weak, http, other)
	in := func(seconds time.Duration) time.Time { return time.Now().UTC().Add(seconds * time.Second) }
	transit := func(r *request) {
		r.ticket.CRealm, r.proof.CRealm, r.ticket.Transited.Contents = "FAR", "FAR", []byte("NEAR")
	}
	for i, c := range []struct {
		change func(*request)
		want   string
	}{
		{func(r *request) { r.ticket.EndTime, r.proof.CTime = in(-30), in(-30) }, ""},
		{func(r *request) { r.ticket.StartTime, r.proof.CTime = in(30), in(30) }, ""},
		{func(r *request) { r.ticket.EndTime = in(-90) }, `"alice@R": the ticket expired at`},
		{func(r *request) { r.ticket.StartTime = in(120) }, "not yet valid: it starts"},
		{func(r *request) { r.ticket.AuthTime = in(120) }, "not yet valid: it starts"},
		{func(r *request) { types.SetFlag(&r.ticket.Flags, flags.Invalid) }, "postdated"},
		{func(r *request) { r.proof.CTime = in(120) }, "clock skew too great"},
		{func(r *request) { r.proof.CTime = in(-90) }, "clock skew too great"},
		{func(r *request) { r.proof.CTime = time.Time{} }, "clock skew too great"},
		{func(r *request) { r.service = http }, `wrong service "http/h@R"; this listener is kafka/h@R`},
		{func(r *request) { r.service = other }, "wrong service"},
		{func(r *request) { r.service.name = "http/h" }, "wrong service"},
		{func(r *request) { r.service.name, r.service.version = "kafka/alias", 1<<16+9 }, ""},
		{func(r *request) { r.service = serviceKey("kafka/h", 3, aes256) }, "unknown key version 3"},
		{func(r *request) { r.service.EncryptionKey = http.EncryptionKey }, "in the keytab decrypts"},
		{func(r *request) { r.service = weak }, "ticket has encryption type arcfour-hmac"},
		{func(r *request) { r.ticket.Key = newKey(des3, "") }, "session key has encryption type des3"},
		{func(r *request) { r.proof.SubKey = newKey(rc4, "") }, "subkey has encryption type arcfour"},
		{func(r *request) { r.proof.CName = types.NewPrincipalName(1, "eve") }, "another client"},
		{func(r *request) { r.proof.CRealm = "S" }, "another client"},
		{func(r *request) { r.proof.Cksum.Checksum = []byte{16} }, "no GSS-API checksum"},
		{func(r *request) { r.ticket.CName = types.NewPrincipalName(11, "WELLKNOWN/ANONYMOUS") },
			"anonymous"},
		{func(r *request) { r.ticket.CRealm, r.proof.CRealm = "NEAR", "NEAR" }, ""},
		{transit, "has not approved"},
		{func(r *request) { transit(r); types.SetFlag(&r.ticket.Flags, flags.TransitedPolicyChecked) },
			""},
		{withPAC(64 << 10), ""},
		{withPAC(tokenBytesMax), "the limit is"},
	} {
		r := newRequest(broker)
		c.change(r)
		ticket, err := f.send(r.token())
		expect(t, fmt.Sprint("case ", i), err, c.want)
		if errors.Is(err, sasl.ErrRetriable) != strings.Contains(fmt.Sprint(err), "not yet valid") {
			t.Errorf("case %d: only tickets that are not yet valid are retriable: %v", i, err)
		}
		if err == nil && fmt.Sprintln(ticket.Components, ticket.Realm, ticket.DefaultRealm) !=
			"[alice] "+r.ticket.CRealm+" R\n" {
			t.Errorf("case %d: got %+v", i, ticket)
		}
	}
}

func withPAC(size int) func(*request) {
	return func(r *request) {
		r.ticket.AuthorizationData = types.AuthorizationData{{ADType: 1, ADData: make([]byte, size)}}
	}
}

func TestSecurityContext(t *testing.T) {
	for _, enctype := range []int32{aes128, aes256, aes128sha2, aes256sha2, des3, rc4} {
		service := serviceKey("kafka/h", 1, enctype)
		f := newFixture(t, "kafka/h@R", "allow_weak_crypto = true", service)
		for variant := range 4 {
			r, mutual, subkey := newRequest(service), variant&1 != 0, variant&2 != 0
			if r.ticket.Key = newKey(enctype, "session"); mutual {
				r.mutual()
			}
			if subkey {
				r.proof.SubKey = newKey(aes128, "subkey")
			}
			ticket, err := f.send(r.token())
			if !isStrong(enctype) && variant == 0 {
				expect(t, "a weak context key", err, "requires mutual authentication")
				continue
			}
			if err != nil || (ticket.Reply != nil) != mutual {
				t.Fatalf("type %d, variant %d: %+v, %v", enctype, variant, ticket, err)
			}
			client := r.context(t, ticket.Reply)
			offer := suite.Must(client.Unwrap(suite.Must(ticket.Context.Wrap([]byte("offer")))))
			wrapped := suite.Must(client.Wrap(offer))
			if echo := suite.Must(ticket.Context.Unwrap(wrapped)); string(echo) != "offer" ||
				!isStrong(client.Key.KeyType) {
				t.Errorf("type %d, variant %d: got %q with type %d", enctype, variant, echo,
					client.Key.KeyType)
			}
		}
	}
}

// FuzzAccept checks that no token yields another client than the one in the only valid ticket, and
// that errors are safe to log.
func FuzzAccept(f *testing.F) {
	listener, valid := newFixture(f, "kafka/h", "", broker), newRequest(broker).token()
	f.Add(valid)
	f.Add(valid[:len(valid)/2])
	f.Add([]byte{})
	f.Add(frameToken(tokenAPReq, []byte{0x6e, 0}))
	f.Fuzz(func(t *testing.T, token []byte) {
		ticket, err := listener.send(token)
		if err == nil && fmt.Sprint(ticket.Components, ticket.Realm) != "[alice]R" {
			t.Errorf("accepted %+v", ticket)
		}
		if err != nil && (len(err.Error()) > 2000 || strings.ContainsAny(err.Error(), "\n\x1b")) {
			t.Errorf("the log gets %q", err)
		}
	})
}
