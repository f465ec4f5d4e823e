package main

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/metadata/config"
)

func TestACLCommandsMatchBothIPv6Forms(t *testing.T) {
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
