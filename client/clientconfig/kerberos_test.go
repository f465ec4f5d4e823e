package clientconfig

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestKerberosLoginFromPropertiesAndJAASFile(t *testing.T) {
	const module = "com.sun.security.auth.module.Krb5LoginModule required "
	const jaas = "sasl.jaas.config=" + module
	path := filepath.Join(t.TempDir(), "jaas.conf")
	text := "KafkaClient {" + module + `useKeyTab=true keyTab="${dir}/f" principal=file; };`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	options := "-Ddir=/d -Djava.security.krb5.conf=/conf -Djava.security.auth.login.config=" + path
	env := Environment{Open: os.Open,
		Getenv: func(name string) string { return map[string]string{"KAFKA_OPTS": options}[name] }}
	for lines, want := range map[string]string{
		"": "file /d/f cache=false kafka /conf",
		jaas + `useKeyTab=true keyTab=k principal=a serviceName=s;`:            "a k cache=false s /conf",
		jaas + "useTicketCache=TRUE;\nsasl.kerberos.service.name=s":            "  cache=true s",
		"sasl.kerberos.keytab=k\nsasl.kerberos.principal=a":                    "a k cache=false kafka",
		jaas + "useTicketCache=true principal=a;\n" + KerberosKeytab + "=k":    "a k cache=false",
		"sasl.kerberos.keytab=k":                                               "requires a principal",
		jaas + "keyTab=k principal=a;":                                         "add useKeyTab=true",
		jaas + "useKeyTab=true keyTab=k;":                                      "must name a principal",
		jaas + "useTicketCache=true serviceName=a;\n" + KerberosService + "=b": "remove one",
		"sasl.mechanism=GSSAPI\nsasl.jaas.config=PlainLoginModule required;":   "requires a Krb5",
	} {
		values := map[string]string{"security.protocol": "SASL_SSL"}
		for line := range strings.SplitSeq(lines, "\n") {
			key, value, _ := strings.Cut(line, "=")
			values[key] = value
		}
		p, err := Parse(values, nil)
		got := fmt.Sprint(err)
		if err == nil && p.Kerberos.Configured(env) {
			l, err := p.Kerberos.Login(env)
			if got = fmt.Sprint(err); err == nil {
				got = fmt.Sprintf("%s %s cache=%t %s %s", l.Principal, l.Keytab, l.UseTicketCache,
					l.ServiceName, l.ConfigFile)
			}
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", lines, got, want)
		}
	}
}

func TestUntrustedCredentialsCannotSelectKerberos(t *testing.T) {
	if _, err := (Credentials{Mechanism: "GSSAPI", User: "a", Password: "b"}).SASL(); err == nil {
		t.Error("GSSAPI was accepted")
	}
}
