package node

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"odradek/core/metadata/config"
	"odradek/core/sasl"
)

func watchKeySetAt(t *testing.T, url string, warn func(error)) (sasl.KeySource, error) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	settings := &config.SASL{OAuth: &config.OAuth{KeysURL: url, KeysRefreshMs: 10}}
	node := &config.Node{Listeners: []config.Listener{{SASL: settings}}}
	return watchKeySets(t.Context(), &running, node, warn)
}

func TestProviderThatIsDownAtStartupIsRetried(t *testing.T) {
	var up, warned atomic.Bool
	served := make(chan struct{})
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !up.Load() {
			panic(http.ErrAbortHandler)
		}
		select {
		case served <- struct{}{}:
		case <-t.Context().Done():
		}
		fmt.Fprintf(w, `{"keys":[{"kty":"RSA","kid":"a","e":"AQAB","n":%q}]}`, strings.Repeat("x", 344))
	}))
	t.Cleanup(provider.Close)
	keys, err := watchKeySetAt(t, provider.URL, func(err error) {
		warned.Store(strings.Contains(err.Error(), "tokens are rejected"))
	})
	if err != nil {
		t.Fatal(err)
	}
	if !warned.Load() || keys(provider.URL, "").Has("") {
		t.Fatal("want a warning and no keys while the provider is down")
	}
	up.Store(true)
	for !keys(provider.URL, "a").Has("a") {
		<-served
	}
}

func TestInvalidKeySetSourceFailsStartup(t *testing.T) {
	for _, url := range []string{"file:" + t.TempDir() + "/missing", "htps:keys", "https:keys"} {
		if _, err := watchKeySetAt(t, url, func(error) {}); err == nil {
			t.Errorf("%s is accepted", url)
		}
	}
}
