package kerberos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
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
	lookupTimeout = 3 * time.Second
	// maxHops bounds the realms on the way to a service.
	maxHops = 10
)

// fetch obtains a ticket for the broker on host.
func (c *Client) fetch(ctx context.Context, host string) (*ticket, error) {
	// A TGT that could not be replaced serves until it expires.
	if err := c.refreshTGT(ctx); err != nil && !c.tgt.validAt(c.now()) {
		return nil, err
	}
	servers := c.serverNames(ctx, host)
	t, err := c.firstKnown(ctx, servers)
	if _, rejected := errors.AsType[*rejection](err); rejected && !unknownServer(err) {
		// The KDC may have a new key, or have been restored, since it issued the TGT.
		old := c.tgt
		if c.tgt = nil; c.refreshTGT(ctx) != nil && !c.tgt.validAt(c.now()) {
			c.tgt = old
			return nil, err
		}
		t, err = c.firstKnown(ctx, servers)
	}
	if errors.Is(err, ErrUnreachable) && c.login.UseTicketCache {
		if held, _ := c.held(host); held == nil {
			if t := c.cachedTicket(servers); t != nil {
				return t, nil
			}
		}
	}
	return t, err
}

func unknownServer(err error) bool {
	return rejectedWith(err, errorcode.KDC_ERR_S_PRINCIPAL_UNKNOWN)
}

// cachedTicket returns a service ticket that another program left in the ticket cache, or nil. It
// is the last resort, because it may predate the broker's key.
func (c *Client) cachedTicket(servers []principal) *ticket {
	found, err := c.readCache()
	if err != nil || !found.owner.is(c.self()) {
		return nil
	}
	for _, server := range servers {
		if t := found.find(server); t.validAt(c.now()) && c.permitted(t.key.KeyType) == nil {
			return t
		}
	}
	return nil
}

// firstKnown returns a ticket for the first server that its KDC knows, or the first error.
func (c *Client) firstKnown(ctx context.Context, servers []principal) (_ *ticket, first error) {
	for _, server := range servers {
		t, err := c.follow(ctx, server)
		if err == nil {
			return t, nil
		}
		first = cmp.Or(first, fmt.Errorf("get a ticket for %s as %s: %w", server, c.self(), err))
		if !unknownServer(err) {
			break
		}
	}
	return nil, first
}

// serverNames returns the principals that the broker on host may have. The first is the one that
// Kafka's Java client uses; the others have the host as given, or the client's own realm.
func (c *Client) serverNames(ctx context.Context, host string) (servers []principal) {
	given := strings.ToLower(strings.TrimSuffix(host, "."))
	for _, name := range slices.Compact([]string{c.canonical(ctx, given), given}) {
		own := c.self().realm
		realms := slices.Compact([]string{cmp.Or(c.conf.LibDefaults.DefaultRealm, own), own})
		if mapped := c.mappedRealm(name); mapped != "" {
			realms = []string{mapped}
		}
		for _, realm := range realms {
			servers = append(servers,
				newPrincipal(nametype.KRB_NT_SRV_HST, realm, c.login.ServiceName, name))
		}
	}
	return servers
}

// canonical follows Java: an IP address becomes its name, and a name is replaced only by a longer
// form of itself. A reverse lookup counts only if the name resolves to the address again.
func (c *Client) canonical(ctx context.Context, host string) string {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	address, literal := host, net.ParseIP(host) != nil
	if !literal {
		if !c.conf.LibDefaults.DNSCanonicalizeHostname {
			return host
		}
		addresses, err := c.resolver.LookupHost(ctx, host)
		if err != nil || len(addresses) == 0 {
			return host
		}
		address = addresses[0]
	}
	names, err := c.resolver.LookupAddr(ctx, address)
	if err != nil || len(names) == 0 {
		return host
	}
	name := strings.ToLower(strings.TrimSuffix(names[0], "."))
	if !literal && !strings.HasPrefix(name, host+".") {
		return host
	}
	if again, err := c.resolver.LookupHost(ctx, name); err != nil || !slices.Contains(again, address) {
		return host
	}
	return name
}

// mappedRealm returns the most specific entry of [domain_realm] for a host, or "".
func (c *Client) mappedRealm(host string) string {
	realm := c.conf.DomainRealm[host]
	for more := true; more && realm == ""; {
		_, host, more = strings.Cut(host, ".")
		realm = cmp.Or(c.conf.DomainRealm["."+host], c.conf.DomainRealm[host])
	}
	return realm
}

// follow obtains a ticket for server. It crosses realms as [capaths] prescribes, and as the KDCs
// refer it.
func (c *Client) follow(ctx context.Context, server principal) (t *ticket, err error) {
	var path []string
	for _, realms := range c.profile.Values("capaths", c.self().realm, server.realm) {
		path = append(path, strings.Fields(realms)...)
	}
	path = slices.DeleteFunc(path, func(realm string) bool { return realm == "." }) // a direct trust
	path = append(path, server.realm)
	t = c.tgt
	for range maxHops {
		at := t.grantsFor()
		path = path[slices.Index(path, at)+1:]
		wanted := principal{server.PrincipalName, at}
		if len(path) > 0 {
			wanted = ticketGranter(path[0], at)
		}
		t, err = c.exchangeTGS(ctx, t, wanted, flags.Canonicalize)
		if len(path) > 0 && unknownServer(err) {
			return nil, fmt.Errorf("realm %s has no trust with %s: %w", at, path[0], err)
		}
		if err != nil || t.grantsFor() == "" {
			return t, err
		}
	}
	return nil, errors.New("the KDCs refer to each other in a loop: check [domain_realm] in krb5.conf")
}

// exchangeTGS presents a TGT to the KDC of server's realm, with one KDC option.
func (c *Client) exchangeTGS(
	ctx context.Context, tgt *ticket, server principal, option int,
) (*ticket, error) {
	request, err := messages.NewTGSReq(tgt.client.PrincipalName, server.realm, c.conf, tgt.sealed,
		tgt.key, server.PrincipalName, option == flags.Renew)
	if err != nil {
		return nil, err
	}
	types.SetFlag(&request.ReqBody.KDCOptions, option)
	if option == flags.Renew {
		request.ReqBody.Till, request.ReqBody.RTime = tgt.renewTill.UTC(), tgt.renewTill.UTC()
	}
	if err := signTGS(&request, tgt); err != nil {
		return nil, err
	}
	encoded, err := request.Marshal()
	if err != nil {
		return nil, err
	}
	if encoded, err = c.send(ctx, server.realm, encoded); err != nil {
		return nil, err
	}
	var reply messages.TGSRep
	if err = reply.Unmarshal(encoded); err == nil {
		err = reply.DecryptEncPart(tgt.key)
	}
	if err != nil {
		return nil, fmt.Errorf("the KDC's reply is invalid: %w", err)
	}
	return c.issued(reply.KDCRepFields, request.ReqBody, tgt.client)
}

// signTGS replaces gokrb5's authenticator, which names the TGT's realm instead of the client's.
func signTGS(request *messages.TGSReq, tgt *ticket) error {
	body, err := request.ReqBody.Marshal()
	if err != nil {
		return err
	}
	cipher, err := crypto.GetEtype(tgt.key.KeyType)
	if err != nil {
		return err
	}
	authenticator, err := types.NewAuthenticator(tgt.client.realm, tgt.client.PrincipalName)
	if err != nil {
		return err
	}
	authenticator.Cksum.CksumType = cipher.GetHashID()
	authenticator.Cksum.Checksum, err = cipher.GetChecksumHash(tgt.key.KeyValue, body,
		keyusage.TGS_REQ_PA_TGS_REQ_AP_REQ_AUTHENTICATOR_CHKSUM)
	if err != nil {
		return err
	}
	proof, err := tgt.present(authenticator)
	request.PAData = types.PADataSequence{{PADataType: patype.PA_TGS_REQ, PADataValue: proof}}
	return err
}

// present returns an AP-REQ message.
func (t *ticket) present(authenticator types.Authenticator, options ...int) ([]byte, error) {
	request, err := messages.NewAPReq(t.sealed, t.key, authenticator)
	if err != nil {
		return nil, err
	}
	types.SetFlags(&request.APOptions, options)
	return request.Marshal()
}

// issued checks a decrypted reply against its request, and returns its ticket.
func (c *Client) issued(
	reply messages.KDCRepFields, request messages.KDCReqBody, client principal,
) (*ticket, error) {
	secret, now := reply.DecryptedEncPart, c.now()
	t := &ticket{sealed: reply.Ticket, key: secret.Key, client: principal{reply.CName, reply.CRealm},
		server: principal{secret.SName, secret.SRealm}, end: secret.EndTime, renewTill: secret.RenewTill}
	t.renewAt = now.Add(t.halfLife(now))
	wanted := principal{request.SName, request.Realm}
	// A referral is a TGT for another realm. The reply to a request for an alias names the service.
	forTGT := request.SName.NameString[0] == "krbtgt"
	if secret.Nonce != request.Nonce || !t.client.is(client) || t.server.realm != wanted.realm ||
		forTGT && t.grantsFor() == "" {
		return nil, fmt.Errorf("the KDC's reply does not match the request: it has a ticket of %q for %q",
			t.client, t.server)
	}
	return t, c.permitted(t.key.KeyType)
}

func (c *Client) permitted(keyType int32) error {
	if slices.Contains(c.conf.LibDefaults.PermittedEnctypeIDs, keyType) {
		return nil
	}
	return fmt.Errorf("the session key has encryption type %s, which is weak, unsupported or not "+
		"permitted by %s: use AES", enctypeName(keyType), c.profile.Name)
}
