package config

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestShortNamesMatchKafka(t *testing.T) {
	text, err := os.ReadFile("testdata/kerberos-rules.txt")
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")[2:]
	for _, line := range lines[1:] {
		value, want, _ := strings.Cut(line, "\t")
		rules, err := ParseShortNameRules(value)
		var got []string
		for principal := range strings.FieldsSeq(lines[0]) {
			name, realm, _ := strings.Cut(principal, "@")
			user, err := rules.Name(strings.Split(name, "/"), realm, "EXAMPLE.COM")
			if err != nil {
				user = "!"
			}
			got = append(got, user)
		}
		if err != nil {
			got = []string{"invalid"}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %s, want %s", value, got, want)
		}
	}
}

func TestAmbiguousPrincipalsHaveNoShortName(t *testing.T) {
	rules, _ := ParseShortNameRules("RULE:[1:$1@$0](admin@A.*)s/@.*//,RULE:[2:$1]s/.*//,DEFAULT")
	for _, components := range [][]string{nil, {""}, {"admin@A"}, {"a/b"}, {"a\n"}, {"a", "b"}} {
		if name, err := rules.Name(components, "B", "B"); err == nil {
			t.Errorf("%q maps to %q", components, name)
		}
	}
}

func FuzzShortNameRules(f *testing.F) {
	f.Add(`RULE:[1:$1@$0](.*@R)s/(a*)|@R/$1\$/g/L,DEFAULT`, "alice")
	f.Fuzz(func(t *testing.T, text, component string) {
		rules, _ := ParseShortNameRules(text)
		if name, err := rules.Name([]string{component}, "R", "R"); err == nil &&
			(name == "" || strings.ContainsAny(name, "/@")) {
			t.Errorf("the user name is %q", name)
		}
	})
}

func TestKerberosListener(t *testing.T) {
	const (
		keys   = `com.sun.security.auth.module.Krb5LoginModule required useKeyTab=TRUE keyTab="/k" `
		module = keys + `principal="kafka/h@R";`
		own    = "listener.name.sasl_plaintext.gssapi.sasl.jaas.config="
		only   = "\nsasl.enabled.mechanisms=GSSAPI"
		both   = "\nsasl.enabled.mechanisms=GSSAPI,SCRAM-SHA-256"
		broken = "\n" + KerberosRules + "=RULE"
	)
	for _, c := range []struct{ settings, jaas, want string }{
		{"", "", "[SCRAM-SHA-256 SCRAM-SHA-512] []"},
		{"", module, "[SCRAM-SHA-256 SCRAM-SHA-512 GSSAPI] [] kafka/h@R kafka /k /krb5.conf"},
		{"sasl.enabled.mechanisms=SCRAM-SHA-256", module, "[SCRAM-SHA-256] []"},
		{own + keys + `principal="own@R";` + only, module, "[GSSAPI] [] own@R own /k"},
		{own + keys + `principal="*" serviceName=a;` + only, "", "[GSSAPI] [] * a /k"},
		{KerberosServiceName + "=b" + only, keys + `principal="*";`, "[GSSAPI] [] * b /k"},
		{only, keys + `principal="*";`, "names no service"},
		{only, keys + ";", "needs the options principal"},
		{only, `Krb5LoginModule required useTicketCache=true principal=a;`, "useKeyTab=true, because"},
		{only + broken, module, "rule 1: expected DEFAULT"},
		{both + broken, module, "[SCRAM-SHA-256] [GSSAPI in sasl.enabled.mechanisms has no effect"},
		{KerberosRules + "=DEFAULT,", "", "local.rules has an invalid value"},
		{only + "\n" + KerberosRules + "=DEFAULT,", module, "rule 2: expected DEFAULT"},
		{"sasl.login.read.timeout.ms=", "", "sasl.login.read.timeout.ms has an invalid value"},
		{both, "", "[SCRAM-SHA-256] [GSSAPI in sasl.enabled.mechanisms has no effect"},
	} {
		static, warnings, err := Load(Sources{File: "listeners=SASL_PLAINTEXT://:1\n" + c.settings,
			JAAS: JAASFile{Text: "KafkaServer {" + c.jaas + "};",
				Properties: map[string]string{"java.security.krb5.conf": "/krb5.conf"}}})
		got := fmt.Sprint(err)
		if err == nil {
			node, _ := StaticLayers(static).Node()
			s := node.Listeners[0].SASL
			got = fmt.Sprint(s.Mechanisms, warnings)
			if k := s.Kerberos; k != nil {
				got += fmt.Sprintln("", k.Principal, k.ServiceName, k.Keytab, k.ConfigFile)
			}
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%q with %q: got %s, want %s", c.settings, c.jaas, got, c.want)
		}
	}
}
