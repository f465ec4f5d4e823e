package impact

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/core/acl"
	"odradek/core/quota"
)

func entryFor(resource acl.ResourceType, name, user string) acl.Entry {
	return acl.Entry{Pattern: admin.ParseACLPattern(resource, name), Host: acl.Wildcard,
		Principal: admin.ParsePrincipal(user).String(), Operation: acl.Read, Permission: acl.Deny}
}

func TestNames(t *testing.T) {
	resource := func(r acl.ResourceType) func(string) error {
		return func(name string) error { return CheckACLs([]acl.Entry{entryFor(r, name, "*")}) }
	}
	entity := func(kind string) func(string) error {
		return func(name string) error {
			return checkQuotaEntity(kadm.ClientQuotaEntity{{Type: kind, Name: &name}})
		}
	}
	type names = []string
	for i, c := range []struct {
		check                      func(string) error
		valid, unusual, impossible names
	}{
		{resource(acl.Topic), names{"*", "a", "a-*", "a.*", "__a.B-1"}, names{".*", "a-.*"},
			names{"", "a,b", "a b", "*-log", "a*b", "*a*", "**", "a?", "a|b", "^a", "a\r", "a\n", "ä", "a:0",
				"..", strings.Repeat("a", 250)}},
		{resource(acl.Group), names{"$Default", "My Group", "a/b:c@d", "größe", "app[eu-1]", "a (b)*"},
			names{"a,b", "a;b", "*-a", "a|b", "a[0-9]", "a.+", " a", "'*'", "\ufeffa", "${G}"}, names{""}},
		{resource(acl.User), names{"*", "User:a", "User:*"}, names{"a", "User:a,b"}, nil},
		{CheckUser, names{"CN=a,OU=b c,O=d", `CN=a,O=Shop\, Inc.`, "CN=*.example.com", "auth0|17",
			`CORP\dan`, "host$", "a/b@C.D", "spiffe://a/b", "O'Neil", "YQ==", "1.2.3=#16,CN=a"},
			names{"*", "a,b", "a-*", "User:a", "Group:a", "CN=a;User:CN=b", "CN=a,bob", "CN=*,O=a",
				"CN=a ", "a User:b", "/C=US/CN=a", "subject=CN=a"}, nil},
		{entity(quota.ClientID), names{"a-1", "a,zone=b", "a (v1, eu)"},
			names{"a-*", "a,b", "<default>"}, nil},
		{entity(quota.IP), names{"192.0.2.1", "::1"}, nil, names{"0.0.0.0", "::", "224.0.0.1"}},
	} {
		for level, list := range []names{c.valid, c.unusual, c.impossible} {
			for _, name := range list {
				if err := c.check(name); (err == nil) != (level == 0) || IsUnusualName(err) != (level == 1) {
					t.Errorf("case %d, %q: got %v, unusual %t", i, name, err, IsUnusualName(err))
				}
			}
		}
	}
}

func TestErrorsGiveTheSpelling(t *testing.T) {
	for e, want := range map[acl.Entry]string{
		entryFor(acl.Topic, "a", "user:ann"):          `write "ann"`,
		entryFor(acl.Topic, "a", "User: ann"):         `write "ann"`,
		entryFor(acl.Topic, "a", "CN = a b, O = c"):   `write "CN=a b,O=c"`,
		entryFor(acl.Topic, "a-.*", "ann"):            `write "a-*"`,
		entryFor(acl.Topic, " a-*", "ann"):            `write "a-*"`,
		entryFor(acl.Group, "'a-*'", "ann"):           `write "a-*"`,
		entryFor(acl.TransactionalID, "a,b", "ann,b"): "one transactional ID at a time",
	} {
		if err := CheckACLs([]acl.Entry{e}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %s", e, err, want)
		}
	}
}

// FuzzNames checks that an unusual user never hides an impossible topic, and that any ACL is
// removable.
func FuzzNames(f *testing.F) {
	f.Add("a,b", "CN=a, O=b")
	f.Add("a*", "uſer:\xff")
	f.Fuzz(func(t *testing.T, name, user string) {
		e := entryFor(acl.Topic, name, user)
		stored := []acl.Entry{entryFor(acl.Group, "g", user), e}
		err := CheckACLs(stored)
		if strings.ContainsAny(name, ", \n?") && (err == nil || IsUnusualName(err)) {
			t.Errorf("%v can be created: %v", e, err)
		}
		found, err := ACLRemoval{User: e.Principal, Host: e.Host, Permission: e.Permission,
			Operations: []acl.Operation{e.Operation}, Patterns: []acl.Pattern{e.Pattern}}.Select(stored)
		if err != nil || len(found) != 1 || found[0] != e {
			t.Errorf("removing %v selects %v: %v", e, found, err)
		}
	})
}
