package security

import (
	"net/url"
	"strings"
	"testing"

	"odradek/core/acl"
	"odradek/internal/app/admin"
)

// parseACLs reads ACLs in the form "ALLOW alice READ TOPIC orders [HOST]", separated by commas.
func parseACLs(t *testing.T, text string) (all []acl.Entry) {
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		w := append(strings.Fields(line), acl.Wildcard)
		entries, err := aclForm{Preset: "custom", Permission: w[0], Principal: w[1], Operations: w[2:3],
			Resource: named(resourceTypes, w[3]), Name: w[4], Host: w[5]}.entries()
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, entries...)
	}
	return all
}

func TestImpact(t *testing.T) {
	const mine, bobs = "ALLOW me ALTER CLUSTER -", "ALLOW bob READ TOPIC a"
	closed := policy{reported: true, self: "User:me"}
	open, super, unreported, shared := closed, closed, closed, closed
	open.settings.AllowIfNoACL, super.settings.SuperUsers = true, []string{"User:me"}
	unreported.reported, shared.self = false, ""
	for _, c := range []struct {
		policy
		existing, change, warning string
		lockout                   bool
	}{
		{closed, mine, "+" + bobs, "", false},
		{closed, mine, "+DENY * ALL CLUSTER -", "DENY overrides", true},
		{closed, mine, "+DENY me DESCRIBE CLUSTER - 192.0.2.1", "DENY overrides", true},
		{closed, mine, "+DENY bob ALL CLUSTER -", "DENY overrides", false},
		{shared, mine, "+DENY * ALL CLUSTER -", "DENY overrides", true},
		{super, mine, "+DENY * ALL CLUSTER -", "DENY overrides", false},
		{super, "", "+DENY me READ TOPIC a", "super user", false},
		{open, "", "+" + bobs, "first ACL", false},
		{open, "ALLOW eve READ TOPIC *", "+" + bobs, "", false},
		{open, bobs, "+ALLOW bob READ TOPIC a*", "first ACL", false},
		{open, "", "+ALLOW bob DESCRIBE CLUSTER -", "first ACL", true},
		{open, "", "+" + mine, "first ACL", false},
		{unreported, "", "+ALLOW bob ALTER CLUSTER -", "If the brokers set", true},
		{closed, mine, "-" + mine, "revokes ALTER, DESCRIBE", true},
		{unreported, mine, "-" + mine, "revokes ALTER", true},
		{closed, mine + ",ALLOW me ALL CLUSTER -", "-" + mine, "", false},
		{closed, bobs + ",ALLOW * WRITE TOPIC a*", "-" + bobs, "revokes READ on", false},
		{open, bobs, "-" + bobs, "open to all users", false},
	} {
		c.entries = parseACLs(t, c.existing)
		changed := parseACLs(t, c.change[1:])
		got := c.adding(changed)
		if c.change[0] == '-' {
			got = c.deleting(changed[0])
		}
		text := strings.Join(got.Warnings, " ")
		if (got.Lockout != "") != c.lockout || !strings.Contains(text, c.warning) ||
			c.warning == "" && text != "" {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestBindingIsExact(t *testing.T) {
	want := acl.Entry{Pattern: admin.ParseACLPattern(acl.Group, " a&b\n\xff**"), Host: "*",
		Principal: "Group:x ", Operation: acl.All, Permission: acl.Deny}
	query, _ := url.ParseQuery(bindingQuery(want))
	if got, ok := readBinding(query); !ok || got != want {
		t.Errorf("got %v, want %v", got, want)
	}
	for _, field := range []string{"resource", "pattern", "operation", "permission"} {
		for _, value := range []string{"", "ANY", "MATCH"} {
			query, _ := url.ParseQuery(bindingQuery(want))
			query.Set(field, value)
			if _, ok := readBinding(query); ok {
				t.Errorf("accepted %s=%s", field, value)
			}
		}
	}
}

func TestInvalidACLForms(t *testing.T) {
	for form, want := range map[string]string{
		"principal=User:&topic=a":                         "user name",
		"principal=a&topic=a&host=192.0.2.0/24":           "single IP address",
		"principal=a&topic=a,b":                           "one topic",
		"principal=a&topic=*-log":                         "only at the end",
		"principal=a&topic=a&preset=consumer":             "enter the group",
		"principal=a&name=a&preset=custom":                "at least one operation",
		"principal=a&name=a&preset=custom&operation=ANY":  "unknown operation",
		"principal=a&name=a&preset=custom&permission=ANY": "select a permission",
	} {
		values, _ := url.ParseQuery(form)
		if _, err := readACLForm(values).entries(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", form, err, want)
		}
	}
}
