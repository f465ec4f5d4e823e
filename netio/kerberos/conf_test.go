package kerberos

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	krb5config "github.com/jcmturner/gokrb5/v8/config"
)

// commonProfile has the constructs of Debian's and RHEL's stock files, and of FreeIPA's.
const commonProfile = `Text before a section is ignored.
# includedir /nonexistent
includedir DIR/conf.d/
[logging]
    default = FILE:/var/log/krb5libs.log
[libdefaults]
	default_realm = EXAMPLE.COM
	dns_canonicalize_hostname = fallback
	dns_lookup_kdc = no ; a comment
	ticket_lifetime = 1d 2h
	clockskew = 0:02
	udp_preference_limit = 0
	qualify_shortname = ""
	pkinit_anchors = FILE:/etc/pki/tls/certs/ca-bundle.crt
	fcc-mit-ticketflags = true
	v4_name_convert = {
		host = {
			rcmd = host
		}
	}
	default_ccache_name = KEYRING:persistent:%{uid}
[realms]
	EXAMPLE.COM = {
		kdc = one.example.com
		kdc = [::1]
		kdc = tcp/two.example.com:750 https://proxy/KdcProxy
		auth_to_local = RULE:[2:$1;$2](^a{1,2};.*$)s/;.*//
		v4_instance_convert = {
			kdc = wrong
		}
	}*
	OTHER.COM =
	{
		kdc = other
	}
[domain_realm]
	.Other.com = OTHER.COM
[libdefaults]
	default_realm = IGNORED
include DIR/last
`

func writeProfiles(t *testing.T, files map[string]string) (dir string) {
	dir = t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "DIR", dir)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestCommonProfileLoads(t *testing.T) {
	dir := writeProfiles(t, map[string]string{
		"krb5.conf": strings.ReplaceAll(commonProfile, "\n", "\r\n"),
		"conf.d/crypto-policies": "[libdefaults]\npermitted_enctypes = aes256-cts-hmac-sha384-192 " +
			"aes128-cts-hmac-sha1-96 camellia256-cts-cmac",
		"conf.d/idp.conf":    "[plugins]\nclpreauth = {\nmodule = idp:/usr/lib64/idp.so\n}",
		"conf.d/old.rpmsave": "[libdefaults]\ndefault_realm = OLD",
		"last":               "[realms]\nOTHER.COM = {\nkdc = more:1\n}",
	})
	t.Setenv("KRB5_CONFIG", dir+"/absent:"+dir+"/krb5.conf")
	c, err := loadConfig("")
	if err != nil {
		t.Fatal(err)
	}
	d := c.LibDefaults
	got := fmt.Sprintln(d.DefaultRealm, d.DNSLookupKDC, d.TicketLifetime, d.Clockskew,
		d.UDPPreferenceLimit, d.DefaultTktEnctypeIDs, c.Realms[0].KDC, c.Realms[1].KDC, c.DomainRealm)
	const want = "EXAMPLE.COM false 26h0m0s 2m0s 0 [20 17] [one.example.com:88 [::1]:88 " +
		"two.example.com:750 https://proxy/KdcProxy] [other:88 more:1] map[.other.com:OTHER.COM]\n"
	if got != want {
		t.Errorf("got  %swant %s", got, want)
	}
}

func TestPermittedEnctypesAndProfileErrors(t *testing.T) {
	for lines, want := range map[string]string{
		"":                         "[18 17 20 19]",
		"allow_weak_crypto = true": "[18 17 20 19 16 23]",
		"allow_rc4 = true":         "[18 17 20 19 23]",
		"permitted_enctypes = rc4-hmac,aes128-cts":             "[17]",
		"permitted_enctypes = DEFAULT -aes128-sha1 +rc4":       "[18 20 19]",
		"permitted_enctypes = des3-cbc-sha1\nallow_des3 = yes": "[16]",
		"permitted_enctypes = rc4-hmac":                        "lists no permitted encryption type",
		"clockskew = soon":                                     "clockskew = soon is not a duration",
		"default_realm":                                        "krb5.conf: line 2: expected NAME",
		"}":                                                    "line 2",
		"a = {\n[realms]":                                      "line 3",
		"include DIR/krb5.conf":                                "includes itself",
		"include DIR/absent":                                   "no such file",
	} {
		dir := writeProfiles(t, map[string]string{"krb5.conf": "[libdefaults]\n" + lines})
		c, err := loadConfig(dir + "/krb5.conf")
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(c.LibDefaults.PermittedEnctypeIDs)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", lines, got, want)
		}
	}
	if _, err := loadConfig(t.TempDir() + "/absent"); err == nil {
		t.Error("a missing file was accepted")
	}
}

func FuzzProfile(f *testing.F) {
	f.Add(commonProfile)
	f.Fuzz(func(t *testing.T, text string) {
		var p krb5Profile
		if p.parse("file", text, func(string) error { return nil }) != nil {
			return
		}
		if c, err := p.Config(); err == nil && len(c.LibDefaults.DefaultTktEnctypeIDs) == 0 {
			t.Error("no encryption types")
		}
	})
}

func loadConfig(path string) (*krb5config.Config, error) {
	profile, err := readProfile(path)
	if err != nil {
		return nil, err
	}
	return profile.Config()
}
