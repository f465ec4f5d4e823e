package sink

import (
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
