package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"odradek/cmd/odradek/internal/textfile"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/sasl"
)

const (
	// keySetBytesMax bounds a JSON Web Key Set: a few keys of a few kilobytes each.
	keySetBytesMax = 1 << 20
	// keySetPatience is how long an issuer may take to send it.
	keySetPatience = 10 * time.Second
	// keySetPause is the least time between two reads for unknown key ids, which anybody can send.
	keySetPause = 5 * time.Second
	// keySetRedirectsMax is how many redirects are followed.
	keySetRedirectsMax = 5
)

// signingKeys keeps the public keys of one issuer of bearer tokens up to date.
type signingKeys struct {
	url     string
	current atomic.Pointer[sasl.Keys]
	// missed is signalled when a token names a key that is not there.
	missed chan struct{}
}

// watchSigningKeys reads the keys of all listeners with OAUTHBEARER, and again and again until the
// context ends. Keys that cannot be read later on stay as they were.
func watchSigningKeys(ctx context.Context, node *config.Node, tell func(error)) (sasl.KeySource,
	error) {
	byURL := map[string]*signingKeys{}
	for _, l := range node.AllListeners() {
		if l.SASL == nil || l.SASL.OAuth == nil || byURL[l.SASL.OAuth.KeysURL] != nil {
			continue
		}
		keys := &signingKeys{url: l.SASL.OAuth.KeysURL, missed: make(chan struct{}, 1)}
		if err := keys.read(ctx); err != nil {
			return nil, err
		}
		byURL[keys.url] = keys
		go keys.refresh(ctx, kafka.Milliseconds(l.SASL.OAuth.KeysRefreshMs), tell)
	}
	return func(url, keyID string) *sasl.Keys { return byURL[url].lookUp(keyID) }, nil
}

func (k *signingKeys) lookUp(keyID string) *sasl.Keys {
	keys := k.current.Load()
	if !keys.Has(keyID) {
		select {
		case k.missed <- struct{}{}:
		default:
		}
	}
	return keys
}

func (k *signingKeys) refresh(ctx context.Context, every time.Duration, tell func(error)) {
	for next := every; ; time.Sleep(min(every, keySetPause)) {
		select {
		case <-ctx.Done():
			return
		case <-time.After(next - keySetPause):
		case <-k.missed:
		}
		next = every
		if err := k.read(ctx); err != nil && ctx.Err() == nil {
			tell(fmt.Errorf("%w; the keys of before stay in use", err))
			next = min(every, time.Minute)
		}
	}
}

func (k *signingKeys) read(ctx context.Context) error {
	var keys *sasl.Keys
	text, err := readKeySet(ctx, k.url)
	if err == nil {
		keys, err = sasl.ParseKeys(text)
	}
	if quoting := (*url.Error)(nil); errors.As(err, &quoting) {
		err = quoting.Err
	}
	if err != nil {
		return fmt.Errorf("%s=%s: %w", config.OAuthKeysURL, withoutCredentials(k.url), err)
	}
	k.current.Store(keys)
	return nil
}

// withoutCredentials is a URL for the log: without user, password and query.
func withoutCredentials(address string) string {
	at, err := url.Parse(address)
	if err != nil {
		return "(malformed)"
	}
	at.User, at.RawQuery = nil, ""
	return at.String()
}

func readKeySet(ctx context.Context, address string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	if at := request.URL; at.Scheme == "file" || at.Scheme == "" {
		text, _, err := textfile.Read(nil, cmp.Or(at.Opaque, at.Host+at.Path), keySetBytesMax)
		return []byte(text), err
	}
	if err := checkKeySetURL(request.URL); err != nil {
		return nil, err
	}
	client := http.Client{Timeout: keySetPatience,
		CheckRedirect: func(next *http.Request, before []*http.Request) error {
			if len(before) > keySetRedirectsMax {
				return errors.New("there are too many redirects")
			}
			return checkKeySetURL(next.URL)
		}}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the server answers %s", response.Status)
	}
	return io.ReadAll(io.LimitReader(response.Body, keySetBytesMax))
}

// checkKeySetURL refuses an address on the way to which somebody could replace the keys.
func checkKeySetURL(at *url.URL) error {
	local := at.Hostname() == "localhost" || net.ParseIP(at.Hostname()).IsLoopback()
	if at.Scheme == "https" || at.Scheme == "http" && local {
		return nil
	}
	return errors.New("write https://... or file:PATH; http is only taken for this machine")
}
