package config

import "testing"

// principalCases returns test cases: rules, a subject, and the name that Apache Kafka 4.3 derives.
func principalCases() [][3]string {
	return [][3]string{
		{`DEFAULT`, `CN=a,O=b`, `CN=a,O=b`},
		{``, `CN=a`, ``},
		{`RULE:^CN=(.*?),OU=s.*$/$1/L, DEFAULT`, `CN=Al,OU=s,O=b`, `al`},
		{`RULE:^CN=(.*?),OU=s.*$/$1/L, DEFAULT`, `CN=Al`, `CN=Al`},
		{`RULE:CN=a/x/`, `CN=ab`, ``},
		{`RULE:.*/a/`, `CN=b`, `aa`},
		{`RULE:^.*$/a/`, `CN=b`, `a`},
		{`RULE:CN=(.*?)/$1x/U`, `CN=ab`, `XAB`},
		{`RULE:CN=(.*),O=(.*)/$2_$12$3/`, `CN=a,O=b`, `b_a2$3`},
		{`RULE:CN=(?<n>.*)\/x/\/${n}\$/`, `CN=a/x`, `/a$`},
		{`RULE:CN=(a)(b)?/$2$0/,,`, `CN=a`, `CN=a`},
	}
}

func TestPrincipalRulesMapAsKafkaDoes(t *testing.T) {
	for _, c := range principalCases() {
		rules, err := ParsePrincipalRules(c[0])
		if name, ok := rules.Name(c[1]); err != nil || name != c[2] || ok != (c[2] != "") {
			t.Errorf("%q: got %q, %v, %v", c, name, ok, err)
		}
	}
}

func TestBadPrincipalRulesAreRejected(t *testing.T) {
	for _, text := range []string{"default", "RULE:a/b", "RULE:(/b/", "RULE:a/b/X", "RULE:a/$/",
		"RULE:a/${n}/", "DEFAULT DEFAULT", "RULE:(?!a)/b/", "RULE:a)|(b/c/"} {
		if _, err := ParsePrincipalRules(text); err == nil {
			t.Errorf("%q was taken", text)
		}
	}
}

func FuzzPrincipalRules(f *testing.F) {
	for _, c := range principalCases() {
		f.Add(c[0], c[1])
	}
	f.Fuzz(func(t *testing.T, text, subject string) {
		rules, err := ParsePrincipalRules(text)
		if err != nil {
			return
		}
		want, ok := rules.Name(subject)
		if !ok {
			want = subject
		}
		rules, err = ParsePrincipalRules(text + ",DEFAULT")
		if got, ok := rules.Name(subject); err != nil || !ok || got != want {
			t.Fatalf("with DEFAULT behind: %q, %v, want %q", got, err, want)
		}
	})
}
