package main

import (
	"net"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/acl"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

func TestACLCommandsMatchBothIPv6Forms(t *testing.T) {
	suite.LongOnly(t)
	b := startTestBroker(t, "--"+config.AuthorizerClass, config.StandardAuthorizer,
		"--"+config.SuperUsers, "User:ANONYMOUS")
	defer b.stop(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(b.address))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	run := func(verb, host string) string {
		return b.runLine(t, "odradek acls "+verb+" ann read orders --host "+host)
	}
	const short, java = "2001:db8::7", "2001:db8:0:0:0:0:0:7"
	for _, stored := range [][]string{{short}, {java}, {short, java}} {
		for _, typed := range []string{short, java} {
			acls := kadm.NewACLs().Topics("orders").Allow("User:ann").AllowHosts(stored...).
				Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternLiteral)
			if _, err := kadm.NewClient(client).CreateACLs(t.Context(), acls); err != nil {
				t.Fatal(err)
			}
			clitest.ExpectText(t, run("check", typed), "true")
			got := run("remove", typed)
			if strings.Count(got, "removed") != len(stored) || strings.Contains(got, "exit status") {
				t.Errorf("stored as %v, removed as %s:\n%s", stored, typed, got)
			}
			clitest.ExpectText(t, run("remove", typed), "ACL not found")
		}
	}
	run("deny", short)
	clitest.ExpectText(t, b.runLine(t, "odradek acls list"), java)
}

func TestInvalidACLsOfOtherToolsAreRemovable(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startSecuredBroker(t, t.TempDir())
	client, err := kgo.NewClient(kgo.SeedBrokers(b.address))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	b.mustRunAll(t, "acls allow ann read a*")
	valid := b.runLine(t, "odradek acls list")
	for arguments, spoil := range map[string]func(*acl.Entry){
		"ann read a,b":                  func(e *acl.Entry) { e.Name = "a,b" },
		"ann read a* --literal":         func(e *acl.Entry) { e.Name = "a*" },
		"user:ann read a":               func(e *acl.Entry) { e.Principal = "user:ann" },
		"Group:x read a":                func(e *acl.Entry) { e.Principal = "User:Group:x" },
		"ann read a --host example.com": func(e *acl.Entry) { e.Host = "example.com" },
		"ann cluster-action a":          func(e *acl.Entry) { e.Operation = acl.ClusterAction },
	} {
		e := acl.Entry{Pattern: admin.ParseACLPattern(acl.Topic, "a"), Principal: "User:ann", Host: "*",
			Operation: acl.Read, Permission: acl.Allow}
		spoil(&e)
		if errs, err := admin.CreateACLs(t.Context(), client, []acl.Entry{e}); err != nil ||
			errs[0] != nil {
			t.Fatal(errs, err)
		}
		clitest.ExpectText(t, b.runLine(t, "odradek acls list "+strings.Fields(arguments)[0]), "LITERAL")
		b.mustRunAll(t, "acls remove "+arguments)
		if got := b.runLine(t, "odradek acls list"); got != valid {
			t.Errorf("after removing %s:\n%s", arguments, got)
		}
	}
}

func TestAdministratorChangesOwnAccess(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startSecuredBroker(t, t.TempDir())
	ann := " " + b.addUser(t, "ann")
	b.mustRunAll(t, "acls allow ann alter --cluster", "users add bob --password-stdin")
	for _, c := range [][2]string{
		{"acls remove ann alter --cluster --dry-run", "can lock you out"},
		{"acls deny * describe --cluster", "can lock you out"},
		{"acls remove * describe --cluster --deny", "removed DENY"},
		{"users remove ann bob", "authenticated as ann"},
	} {
		clitest.ExpectText(t, b.runLine(t, "odradek "+c[0]+ann), c[1])
	}
	if left := b.runLine(t, "odradek users list"); left != "" {
		t.Errorf("credentials remain:\n%s", left)
	}
}

func TestCleanupSkipsWhatIsMissing(t *testing.T) {
	t.Parallel()
	b := startSecuredBroker(t, t.TempDir())
	b.mustRunAll(t, "acls allow ann read b", "users add bob --password-stdin")
	for _, line := range []string{"acls remove ann read a,b", "users remove ann,bob"} {
		clitest.ExpectText(t, b.runLine(t, "odradek "+line+" --if-exists"), "like a list", "status 2")
	}
	for range 2 {
		b.mustRunAll(t, "acls remove ann read,write a b --if-exists", "users remove ann bob --if-exists")
		if left := b.runLine(t, "odradek acls list") + b.runLine(t, "odradek users list"); left != "" {
			t.Errorf("not removed:\n%s", left)
		}
	}
}

func TestExistingNamesDecideDoubtfulCases(t *testing.T) {
	t.Parallel()
	b := startSecuredBroker(t, t.TempDir())
	b.mustRunAll(t, "topics create orders-eu shop shop.a logins", "users add Doe,J --password-stdin",
		"groups reset-offsets eu;app --topic shop --to latest --execute")
	clitest.ExpectText(t, b.runLine(t, "odradek acls deny ann read orders.*"),
		`to include "orders-eu", write "orders*"`, "exit status 2")
	clitest.ExpectText(t, b.runLine(t, "odradek acls deny ann read shop.* log.* new.*"),
		"does not match “shop”", "added DENY")
	b.mustRunAll(t, "acls allow ann read orders.*", "acls deny ann read orders.* --force",
		"acls deny bob read orders.* orders-*", "acls deny bob read orders.*",
		"acls allow Doe,J read --group eu;app --group eu;*", "quotas set --user Doe,J --fetch 1MB")
}

func TestACLRequestsAvoidAHungBroker(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startSecuredBroker(t, t.TempDir())
	hung, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(hung.Addr().String(), b.address),
		kgo.RequestRetries(0))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	defer hung.Close()
	for range 2 {
		if _, err := admin.ListACLs(t.Context(), admin.AnyBroker(client), nil); err != nil {
			t.Error(err)
		}
	}
}
