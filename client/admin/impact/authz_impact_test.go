package impact

import (
	"errors"
	"strings"
	"testing"

	"odradek/client/admin"
	"odradek/core/acl"
)

// parseACLs reads ACLs in the form "ALLOW alice READ TOPIC orders [HOST]", separated by commas.
func parseACLs(t *testing.T, text string) (all []acl.Entry) {
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		w := append(strings.Fields(line), acl.Wildcard)
		operation, operationErr := acl.ParseOperation(w[2])
		resource, err := acl.ParseResourceType(w[3])
		if err := errors.Join(operationErr, err); err != nil {
			t.Fatal(err)
		}
		if resource == acl.Cluster {
			w[4] = acl.ClusterName
		}
		all = append(all, acl.Entry{Pattern: admin.ParseACLPattern(resource, w[4]), Host: w[5],
			Principal: "User:" + w[1], Operation: operation,
			Permission: map[string]acl.Permission{"ALLOW": acl.Allow, "DENY": acl.Deny}[w[0]]})
	}
	return all
}

func TestImpact(t *testing.T) {
	const mine, bobs = "ALLOW me ALTER CLUSTER -", "ALLOW bob READ TOPIC a"
	closed := ACLPolicy{Reported: true, Self: "User:me"}
	open, super, unreported, shared := closed, closed, closed, closed
	open.Settings.AllowIfNoACL, super.Settings.SuperUsers = true, []string{"User:me"}
	unreported.Reported, shared.Self = false, ""
	for _, c := range []struct {
		ACLPolicy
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
		{closed, mine + ",ALLOW * ALL CLUSTER -", "-ALLOW * ALL CLUSTER -," + mine, "revokes", true},
		{open, bobs, "-" + bobs, "open to all users", false},
	} {
		c.Entries = parseACLs(t, c.existing)
		changed := parseACLs(t, c.change[1:])
		got := c.Adding(changed)
		if c.change[0] == '-' {
			got = c.Deleting(changed...)
		} else if got.Restricts != (c.warning != "") {
			t.Errorf("%+v: got %+v", c, got)
		}
		text := strings.Join(got.Warnings, " ")
		if (got.Lockout != "") != c.lockout || !strings.Contains(text, c.warning) ||
			c.warning == "" && text != "" {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
