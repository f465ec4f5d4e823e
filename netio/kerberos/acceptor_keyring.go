package kerberos

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"odradek/core/metadata/config"
)

// keyring is an immutable snapshot of a listener's keys and of its settings from krb5.conf.
type keyring struct {
	// keys is never empty. It holds only keys of the listener's principals, newest first.
	keys        []key
	serviceName string
	// defaultRealm is that of krb5.conf, or else that of the keys.
	defaultRealm string
	skew         time.Duration
	permitted    []int32
}

// key is one entry of a keytab.
type key struct {
	name, realm string
	version     uint32
	types.EncryptionKey
}

// readKeyring reads krb5.conf and the keytab.
func readKeyring(settings *config.Kerberos) (*keyring, error) {
	profile, err := readProfile(settings.ConfigFile)
	if err != nil {
		return nil, err
	}
	conf, err := profile.AcceptorConfig()
	if err != nil {
		return nil, err
	}
	r := &keyring{serviceName: settings.ServiceName, skew: conf.LibDefaults.Clockskew,
		defaultRealm: cmp.Or(settings.DefaultRealm, conf.LibDefaults.DefaultRealm),
		permitted:    conf.LibDefaults.PermittedEnctypeIDs}
	home, _ := os.UserHomeDir()
	path := cmp.Or(settings.Keytab, profile.Default("default_keytab_name"), home+"/krb5.keytab")
	table, err := readKeytab(path)
	if err != nil {
		return nil, err
	}
	var others []string
	for _, e := range table.Entries {
		k := key{strings.Join(e.Principal.Components, "/"), e.Principal.Realm, e.KVNO, e.Key}
		if r.owns(settings.Principal, k) {
			r.keys = append(r.keys, k)
		} else if name := k.principal(); !slices.Contains(others, name) {
			others = append(others, name)
		}
	}
	if len(r.keys) == 0 {
		return nil, fmt.Errorf("keytab %s has no key for principal %s of service %s, only for %.500s",
			path, settings.Principal, r.serviceName, strings.Join(others, ", "))
	}
	if !slices.ContainsFunc(r.keys, func(k key) bool { return r.permit("", k.KeyType) == nil }) {
		return nil, fmt.Errorf("keytab %s: %w", path, r.permit("key", r.keys[0].KeyType))
	}
	if r.defaultRealm == "" {
		r.defaultRealm = r.keys[0].realm
		if slices.ContainsFunc(r.keys, func(k key) bool { return k.realm != r.defaultRealm }) {
			return nil, fmt.Errorf("keytab %s has several realms: set default_realm in krb5.conf", path)
		}
	}
	slices.SortStableFunc(r.keys, func(a, b key) int { return cmp.Compare(b.version, a.version) })
	return r, nil
}

func (k key) principal() string { return k.name + "@" + k.realm }

// owns reports whether a key belongs to the principal option of the login module.
func (r *keyring) owns(principal string, k key) bool {
	if principal == config.AnyPrincipal {
		return r.serves(k.name)
	}
	name, realm, _ := strings.Cut(principal, "@")
	return k.name == name && k.realm == cmp.Or(realm, r.defaultRealm, k.realm)
}

// serves reports whether a name without a realm is one of the service.
func (r *keyring) serves(name string) bool {
	first, _, _ := strings.Cut(name, "/")
	return strings.EqualFold(first, r.serviceName)
}

// permit fails unless krb5.conf permits an encryption type.
func (r *keyring) permit(what string, enctype int32) error {
	if slices.Contains(r.permitted, enctype) {
		return nil
	}
	remedy := "it is weak or unsupported: give the principal AES keys"
	if isStrong(enctype) {
		remedy = "see permitted_enctypes in krb5.conf"
	}
	return fmt.Errorf("the %s has encryption type %s, which is not permitted; %s", what,
		enctypeName(enctype), remedy)
}

// decrypt decrypts a ticket. Like Java, it tries the keys whatever their version and host: Active
// Directory's versions often differ from the keytab's, and all names of an account share its keys.
// Neither field of a ticket is authenticated.
func (r *keyring) decrypt(ticket *messages.Ticket) error {
	name, enctype := ticket.SName.PrincipalNameString(), ticket.EncPart.EType
	if err := r.permit("ticket", enctype); err != nil {
		return err
	}
	var versions []uint32
	for _, k := range r.keys {
		if k.KeyType == enctype && r.serves(name) && ticket.Decrypt(k.EncryptionKey) == nil {
			return nil
		}
		if k.name == name && k.realm == ticket.Realm {
			versions = append(versions, k.version)
		}
	}
	switch version := ticket.EncPart.KVNO; {
	case len(versions) == 0:
		return fmt.Errorf("the ticket is for the wrong service %.200q; this listener is %s",
			name+"@"+ticket.Realm, r.keys[0].principal())
	case version != 0 && !slices.Contains(versions, uint32(version)):
		return fmt.Errorf("the ticket has unknown key version %d; the keytab has the versions %v;"+
			" update the keytab, or let the client get a new ticket", version, slices.Compact(versions))
	}
	return fmt.Errorf("no %s key in the keytab decrypts the ticket; the ticket is corrupt, or"+
		" the KDC has other keys for %s", enctypeName(enctype), name)
}
