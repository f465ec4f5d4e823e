package node

import (
	"net/url"
	"testing"
)

func TestRemoteKeySetRequiresTLS(t *testing.T) {
	if checkKeySetURL(&url.URL{Scheme: "http", Host: "issuer.example"}) == nil {
		t.Error("keys would be read from another machine without TLS")
	}
}
