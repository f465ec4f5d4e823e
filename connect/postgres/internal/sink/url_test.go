package sink

import (
	"fmt"
	"strings"
	"testing"
)

func TestUnescapedPasswordsAreNotQuoted(t *testing.T) {
	for _, text := range []string{
		"postgres://me:12/s3cret@db.test/shop", "postgres://me:12?s3cret@db.test/shop",
		"jdbc:postgresql://db.test/shop?password=a&s3cret",
		"jdbc:postgresql://db.test/shop?password=a&s3cret=c",
	} {
		if _, err := parseURL(text, "me", ""); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestParameterBeforeThePasswordIsNamed(t *testing.T) {
	_, err := parseURL("jdbc:postgresql://db.test/shop?passfile=x&password=a", "me", "")
	if err == nil || !strings.Contains(err.Error(), `unsupported parameter "passfile"`) {
		t.Error(err)
	}
}

func TestURLParameters(t *testing.T) {
	for text, want := range map[string]string{
		"a.test:1,[::1]/d?targetServerType=primary":      "a.test 1 d  ;::1 5432 d  ;",
		"a.test/?useSSL=false&socketTimeout=5":           "a.test 5432 me  ;",
		"a.test/d?ssl":                                   "verify-full",
		"a.test/d?ssl=true&sslfactory=" + nonValidating:  "require",
		"a.test/d?options=-c%20statement_timeout=5s":     "-c statement_timeout=5s",
		"a.test/d?channelBinding=require":                useTLS,
		"a.test/d?password=a&targetServerType=secondary": usePrimary,
	} {
		hosts, err := parseURL("jdbc:postgresql://"+text, "me", "")
		got := fmt.Sprint(err)
		for _, o := range hosts {
			got += fmt.Sprintf("%s %d %s %s %s;",
				o.Host, o.Port, o.Database, o.SSLMode, o.Parameters["options"])
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func FuzzParseURL(f *testing.F) {
	f.Add("jdbc:postgresql://u:p@a.test:1,b.test/d?ssl&options=x")
	f.Fuzz(func(t *testing.T, text string) {
		if hosts, err := parseURL(text, "me", ""); err == nil && hosts[0].Validate() != nil {
			t.Errorf("accepted %+v", hosts)
		}
	})
}
