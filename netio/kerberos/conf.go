package kerberos

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	krb5config "github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
)

var aesTypes = []int32{etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA1_96,
	etypeID.AES256_CTS_HMAC_SHA384_192, etypeID.AES128_CTS_HMAC_SHA256_128}

// AcceptorConfig interprets only the settings that apply to incoming tickets. The permitted
// encryption types are all supported, and include RC4 and triple DES only if the profile allows it.
func (p *krb5Profile) AcceptorConfig() (*krb5config.Config, error) {
	c := krb5config.New()
	d := &c.LibDefaults
	d.DefaultRealm = p.Default("default_realm")
	d.AllowWeakCrypto = p.enabled("allow_weak_crypto", false)
	var err error
	if d.Clockskew, err = p.duration("clockskew", d.Clockskew); err != nil {
		return nil, err
	}
	allowed := slices.Clone(aesTypes)
	if d.AllowWeakCrypto || p.enabled("allow_des3", false) {
		allowed = append(allowed, etypeID.DES3_CBC_SHA1_KD)
	}
	if d.AllowWeakCrypto || p.enabled("allow_rc4", false) {
		allowed = append(allowed, etypeID.RC4_HMAC)
	}
	if d.PermittedEnctypeIDs, err = p.enctypes("permitted_enctypes", allowed); err != nil {
		return nil, err
	}
	return c, nil
}

// Config is AcceptorConfig with the settings for requests to a KDC.
func (p *krb5Profile) Config() (*krb5config.Config, error) {
	c, err := p.AcceptorConfig()
	if err != nil {
		return nil, err
	}
	d := &c.LibDefaults
	d.DNSLookupKDC = p.enabled("dns_lookup_kdc", p.enabled("dns_fallback", true))
	d.DNSCanonicalizeHostname = p.enabled("dns_canonicalize_hostname", true)
	if limit, err := strconv.Atoi(p.Default("udp_preference_limit")); err == nil {
		d.UDPPreferenceLimit = limit
	}
	if d.TicketLifetime, err = p.duration("ticket_lifetime", d.TicketLifetime); err != nil {
		return nil, err
	}
	allowed := d.PermittedEnctypeIDs
	if d.DefaultTktEnctypeIDs, err = p.enctypes("default_tkt_enctypes", allowed); err != nil {
		return nil, err
	}
	if d.DefaultTGSEnctypeIDs, err = p.enctypes("default_tgs_enctypes", allowed); err != nil {
		return nil, err
	}
	p.addRealms(c)
	return c, nil
}

// addRealms copies the KDCs of [realms], and [domain_realm].
func (p *krb5Profile) addRealms(c *krb5config.Config) {
	index := map[string]int{}
	for _, r := range p.relations {
		switch {
		case len(r.path) == 2 && r.path[0] == "domain_realm":
			if domain := strings.ToLower(r.path[1]); c.DomainRealm[domain] == "" {
				c.DomainRealm[domain] = r.value
			}
		case len(r.path) == 3 && r.path[0] == "realms" && r.path[2] == "kdc":
			if _, known := index[r.path[1]]; !known {
				index[r.path[1]] = len(c.Realms)
				c.Realms = append(c.Realms, krb5config.Realm{Realm: r.path[1]})
			}
			realm := &c.Realms[index[r.path[1]]]
			for address := range strings.FieldsSeq(strings.TrimSuffix(r.value, "*")) {
				address = strings.TrimPrefix(strings.TrimPrefix(address, "tcp/"), "udp/")
				if _, _, err := net.SplitHostPort(address); err != nil && !strings.Contains(address, "/") {
					address = net.JoinHostPort(strings.Trim(address, "[]"), "88")
				}
				realm.KDC = append(realm.KDC, address)
			}
		}
	}
}

func (p *krb5Profile) enabled(name string, otherwise bool) bool {
	switch strings.ToLower(p.Default(name)) {
	case "y", "yes", "true", "t", "1", "on":
		return true
	case "n", "no", "false", "nil", "0", "off":
		return false
	}
	return otherwise
}

// duration reads seconds, H:M[:S], or a form such as "1d 12h".
func (p *krb5Profile) duration(name string, otherwise time.Duration) (time.Duration, error) {
	text := strings.Join(strings.Fields(p.Default(name)), "")
	if text == "" {
		return otherwise, nil
	}
	if strings.Count(text, ":") == 1 {
		text += ":0"
	}
	text = strings.Replace(strings.Replace(text, ":", "h", 1), ":", "m", 1)
	if last := text[len(text)-1]; '0' <= last && last <= '9' {
		text += "s"
	}
	var days uint64
	if before, after, found := strings.Cut(text, "d"); found {
		if n, err := strconv.ParseUint(before, 10, 16); err == nil {
			days, text = n, "0s"+after
		}
	}
	d, err := time.ParseDuration(text)
	if d += time.Duration(days) * 24 * time.Hour; err != nil || d < 0 {
		return 0, fmt.Errorf("%s: %s = %s is not a duration, such as 300 or 10h", p.Name, name,
			p.Default(name))
	}
	return d, nil
}

// enctypes reads a list of encryption types and families, in which a leading minus removes one.
// It returns those that are allowed, and all of them if the setting is absent.
func (p *krb5Profile) enctypes(name string, allowed []int32) (ids []int32, err error) {
	text := p.Default(name)
	if text == "" {
		return allowed, nil
	}
	des3 := []int32{etypeID.DES3_CBC_SHA1_KD}
	families := map[string][]int32{"default": allowed, "aes": aesTypes, "rc4": {etypeID.RC4_HMAC},
		"des3": des3, "des3-cbc-sha1": des3, "des3-hmac-sha1": des3}
	for word := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(text, ",", " "))) {
		bare := strings.TrimLeft(word, "+-")
		named, isFamily := families[bare]
		if !isFamily {
			named = []int32{etypeID.ETypesByName[bare]}
		}
		for _, id := range named {
			if word[0] == '-' {
				ids = slices.DeleteFunc(ids, func(other int32) bool { return other == id })
			} else if slices.Contains(allowed, id) && !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
	}
	if len(ids) == 0 {
		return nil, fmt.Errorf("%s: %s lists no permitted encryption type: add aes256-cts, or set "+
			"allow_weak_crypto = true for RC4 and triple DES", p.Name, name)
	}
	return ids, nil
}
