package kerberos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/errorcode"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/iana/patype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

const (
	// maxKeyAttempts bounds the keys that one login tries. Each failure counts towards a lockout.
	maxKeyAttempts = 2
	// wrongKeyPause is how long keys that the KDC rejected are not tried again, for the same reason.
	wrongKeyPause = time.Minute
	// expiryWarning is how long before its end a TGT that only kinit can replace is reported.
	expiryWarning = 15 * time.Minute
)

// wrongKeys is the content of a keytab that the KDC rejected.
type wrongKeys struct {
	keys []types.EncryptionKey
	at   time.Time
}

// checkLogin determines the principal and the keytab. A missing or expired ticket cache is no error
// yet, because kinit may run later.
func (c *Client) checkLogin() error {
	login := &c.login
	if login.Keytab == "" && login.UseDefaultKeytab {
		login.Keytab = cmp.Or(os.Getenv("KRB5_KTNAME"), c.profile.Default("default_keytab_name"),
			fallbackKeytab())
	}
	switch {
	case login.ServiceName == "":
		return errors.New("no service name: set sasl.kerberos.service.name")
	case !login.UseTicketCache && (login.Keytab == "" || login.Principal == ""):
		return errors.New("a login needs a ticket cache, or a keytab and a principal")
	}
	if login.Principal != "" {
		name, realm := types.ParseSPNString(login.Principal)
		realm = cmp.Or(realm, c.conf.LibDefaults.DefaultRealm)
		if realm == "" {
			return fmt.Errorf("principal %s has no realm: append @REALM, or set default_realm in %s",
				login.Principal, c.profile.Name)
		}
		c.name = newPrincipal(nametype.KRB_NT_PRINCIPAL, realm, name.NameString...)
	}
	if !login.UseTicketCache {
		_, err := c.keys()
		return err
	}
	_, err := c.cachedTGT()
	if _, unreadable := errors.AsType[*os.PathError](err); login.Keytab == "" &&
		(unreadable || errors.Is(err, errCacheType)) {
		return err
	}
	return nil
}

// fallbackKeytab returns Java's default keytab, which a listener also uses, if it exists, and
// otherwise MIT's.
func fallbackKeytab() string {
	home, _ := os.UserHomeDir()
	path := home + "/krb5.keytab"
	if _, err := os.Stat(path); err != nil {
		return "/etc/krb5.keytab"
	}
	return path
}

// refreshTGT replaces the TGT if it is due. After an error, the old one may still be valid.
func (c *Client) refreshTGT(ctx context.Context) error {
	if c.tgt.validAt(c.now()) && c.now().Before(c.tgt.renewAt) {
		return nil
	}
	_, err := paced(ctx, c, "login", func() (_ any, err error) {
		if c.login.UseTicketCache {
			if err = c.refreshFromCache(ctx); err == nil {
				return nil, nil
			}
		}
		if c.login.Keytab == "" || c.self().realm == "" {
			return nil, err
		}
		tgt, err := c.logIn(ctx)
		if err != nil {
			return nil, fmt.Errorf("log in as %s with keytab %s: %w", c.self(), c.login.Keytab, err)
		}
		c.tgt = tgt
		return nil, nil
	})
	return err
}

// refreshFromCache adopts a newer TGT from the ticket cache, or else renews the current one. It
// never writes to the cache.
func (c *Client) refreshFromCache(ctx context.Context) error {
	cached, err := c.cachedTGT()
	if err == nil && (c.tgt == nil || cached.end.After(c.tgt.end)) {
		c.tgt = cached
	}
	switch now := c.now(); {
	case c.tgt == nil || err != nil && !c.tgt.validAt(now):
		return err
	case !c.tgt.validAt(now):
		return fmt.Errorf("the ticket of %s in %s expired at %s: run kinit", c.self(), c.cacheName(),
			c.tgt.end.UTC().Format(time.RFC3339))
	case now.Before(c.tgt.renewAt):
		return nil
	case !c.tgt.renewTill.After(c.tgt.end):
		if c.login.Keytab == "" && c.tgt.end.Sub(now) > expiryWarning {
			return nil
		}
		return fmt.Errorf("the ticket of %s in %s expires at %s and cannot be renewed: run kinit",
			c.self(), c.cacheName(), c.tgt.end.UTC().Format(time.RFC3339))
	}
	renewed, err := c.exchangeTGS(ctx, c.tgt, c.tgt.server, flags.Renew)
	if err != nil {
		return fmt.Errorf("renew the ticket of %s: %w", c.self(), err)
	}
	c.tgt = renewed
	return nil
}

// cachedTGT returns the client's TGT from the ticket cache. It may have expired.
func (c *Client) cachedTGT() (*ticket, error) {
	found, err := c.readCache()
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	if c.name.realm == "" {
		c.name = found.owner
	}
	self := c.name
	c.mu.Unlock()
	tgt := found.find(ticketGranter(self.realm, self.realm))
	switch {
	case !found.owner.is(self):
		return nil, fmt.Errorf("ticket cache %s belongs to %s, not %s: run kinit %[3]s", found.path,
			found.owner, self)
	case tgt == nil:
		return nil, fmt.Errorf("ticket cache %s has no ticket-granting ticket: run kinit", found.path)
	}
	if err := c.permitted(tgt.key.KeyType); err != nil {
		return nil, fmt.Errorf("ticket cache %s: %w", found.path, err)
	}
	return tgt, nil
}

// keys reads the keytab, and returns the client's keys of permitted types, the newest first. The
// highest version need not be the newest, because a recreated principal starts again at 1.
func (c *Client) keys() (keys []types.EncryptionKey, err error) {
	table, err := readKeytabWith(c.login.Keytab, c.open)
	if err != nil {
		return nil, err
	}
	self, entries := c.self(), table.Entries
	order := make([]int, len(entries))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(entries[b].Timestamp.Compare(entries[a].Timestamp),
			cmp.Compare(entries[b].KVNO, entries[a].KVNO))
	})
	var owners []string
	for _, i := range order {
		owner := newPrincipal(0, entries[i].Principal.Realm, entries[i].Principal.Components...)
		owners = append(owners, owner.String())
		if key := entries[i].Key; owner.is(self) &&
			slices.Contains(c.conf.LibDefaults.DefaultTktEnctypeIDs, key.KeyType) {
			keys = append(keys, key)
		}
	}
	slices.Sort(owners)
	switch owners = slices.Compact(owners); {
	case len(keys) > 0:
		return keys, nil
	case slices.Contains(owners, self.String()):
		return nil, fmt.Errorf("the keys of %s in keytab %s have weak or unsupported encryption types, "+
			"or %s does not permit them: export AES keys", self, c.login.Keytab, c.profile.Name)
	}
	return nil, fmt.Errorf("keytab %s has no key for %s: it holds %s", c.login.Keytab, self,
		strings.Join(owners[:min(len(owners), 5)], ", "))
}

// logIn obtains a TGT with the keytab.
func (c *Client) logIn(ctx context.Context) (*ticket, error) {
	keys, err := c.keys()
	if err != nil {
		return nil, err
	}
	if reflect.DeepEqual(keys, c.wrong.keys) && c.now().Sub(c.wrong.at).Abs() < wrongKeyPause {
		return nil, errWrongKey
	}
	self := c.self()
	request, err := messages.NewASReqForTGT(self.realm, c.conf, self.PrincipalName)
	if err != nil {
		return nil, err
	}
	// The KDC encrypts its reply with the first type that it has, so the keytab's types lead. The
	// others may be needed for the session key.
	lacking := func(id int32) int { return 1 - min(len(keysOfType(keys, id)), 1) }
	request.ReqBody.EType = slices.SortedStableFunc(slices.Values(request.ReqBody.EType),
		func(a, b int32) int { return lacking(a) - lacking(b) })
	encoded, err := c.sendAS(ctx, request, nil)
	if rejectedWith(err, errorcode.KDC_ERR_PREAUTH_REQUIRED) {
		// An older key is right if the keytab was updated first, or this KDC is a lagging replica.
		candidates := keysForProof(keys, err)
		for _, key := range candidates[:min(len(candidates), maxKeyAttempts)] {
			encoded, err = c.sendAS(ctx, request, &key)
			if !rejectedWith(err, errorcode.KDC_ERR_PREAUTH_FAILED) {
				break
			}
		}
	}
	if rejectedWith(err, errorcode.KDC_ERR_PREAUTH_FAILED) {
		c.wrong = wrongKeys{keys, c.now()}
		return nil, errWrongKey
	} else if err != nil {
		return nil, err
	}
	var reply messages.ASRep
	if err := reply.Unmarshal(encoded); err != nil {
		return nil, fmt.Errorf("the KDC's reply is invalid: %w", err)
	}
	// Key versions are ignored: those in keytabs for Active Directory are often wrong.
	for _, key := range keysOfType(keys, reply.EncPart.EType) {
		plain, err := crypto.DecryptEncPart(reply.EncPart, key, keyusage.AS_REP_ENCPART)
		if err != nil || reply.DecryptedEncPart.Unmarshal(plain) != nil {
			continue
		}
		skew := reply.DecryptedEncPart.AuthTime.Sub(c.now())
		if skew.Abs() > c.conf.LibDefaults.Clockskew+time.Second {
			return nil, skewError(skew)
		}
		return c.issued(reply.KDCRepFields, request.ReqBody, self)
	}
	return nil, errWrongKey
}

// sendAS sends a login request. With a key, it includes the encrypted time as proof of identity.
func (c *Client) sendAS(
	ctx context.Context, request messages.ASReq, key *types.EncryptionKey,
) ([]byte, error) {
	if key != nil {
		now, err := types.GetPAEncTSEncAsnMarshalled()
		if err != nil {
			return nil, err
		}
		sealed, err := crypto.GetEncryptedData(now, *key, keyusage.AS_REQ_PA_ENC_TIMESTAMP, 0)
		if err != nil {
			return nil, err
		}
		proof, err := sealed.Marshal()
		if err != nil {
			return nil, err
		}
		request.PAData = types.PADataSequence{{PADataType: patype.PA_ENC_TIMESTAMP, PADataValue: proof}}
	}
	encoded, err := request.Marshal()
	if err != nil {
		return nil, err
	}
	return c.send(ctx, request.ReqBody.Realm, encoded)
}

// keysForProof returns the keys of the type that the KDC's demand for pre-authentication names.
func keysForProof(keys []types.EncryptionKey, demand error) []types.EncryptionKey {
	var hints types.PADataSequence
	if r, ok := errors.AsType[*rejection](demand); ok && hints.Unmarshal(r.message.EData) == nil {
		for _, hint := range hints {
			entries, _ := hint.GetETypeInfo2() // Other hints have no entries.
			for _, entry := range entries {
				if matching := keysOfType(keys, entry.EType); len(matching) > 0 {
					return matching
				}
			}
		}
	}
	return keysOfType(keys, keys[0].KeyType)
}

func keysOfType(keys []types.EncryptionKey, id int32) []types.EncryptionKey {
	return slices.DeleteFunc(slices.Clone(keys),
		func(key types.EncryptionKey) bool { return key.KeyType != id })
}
