package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/sasl"
	"odradek/netio/wait"
)

// This file loads and refreshes the JSON Web Key Sets that verify OAUTHBEARER tokens.
//
// It must never block a shard, fetch keys from another machine without TLS, or log the
// credentials in a URL.
//
// See also docs/operate/security.md.

// keySetReloadBackoff is the minimum time between reloads of a key set. An unknown key ID triggers
// a reload, and any client can send one.
const keySetReloadBackoff = 5 * time.Second

// keySetStartupTimeout is how long startup waits for an identity provider to return its keys.
const keySetStartupTimeout = 3 * time.Second

// keySet has the current public keys of one token issuer.
type keySet struct {
	url     string
	current atomic.Pointer[sasl.Keys]
	// missed is signalled when a token has an unknown key ID.
	missed chan struct{}
}

// watchKeySets loads the keys of all OAUTHBEARER listeners, and adds goroutines to running that
// refresh them until ctx is done. A failed refresh calls warn and keeps the previous keys. A
// provider that fails at startup is retried, but an invalid URL or file is an error.
func watchKeySets(ctx context.Context, running *sync.WaitGroup, node *config.Node,
	warn func(error)) (sasl.KeySource, error) {
	byURL := map[string]*keySet{}
	for _, l := range node.AllListeners() {
		if l.SASL == nil || l.SASL.OAuth == nil || byURL[l.SASL.OAuth.KeysURL] != nil {
			continue
		}
		keys := &keySet{url: l.SASL.OAuth.KeysURL, missed: make(chan struct{}, 1)}
		first, cancel := context.WithTimeout(ctx, keySetStartupTimeout)
		err := keys.load(first)
		cancel()
		if err != nil {
			if !isProvider(keys.url) {
				return nil, err
			}
			warn(keys.withConsequence(err))
		}
		byURL[keys.url] = keys
		running.Go(func() { keys.refresh(ctx, kafka.Milliseconds(l.SASL.OAuth.KeysRefreshMs), warn) })
	}
	return func(url, keyID string) *sasl.Keys { return byURL[url].lookUp(keyID) }, nil
}

func (k *keySet) lookUp(keyID string) *sasl.Keys {
	keys := cmp.Or(k.current.Load(), &sasl.Keys{})
	if !keys.Has(keyID) {
		select {
		case k.missed <- struct{}{}:
		default:
		}
	}
	return keys
}

func (k *keySet) refresh(ctx context.Context, interval time.Duration, warn func(error)) {
	for next := interval; ; {
		if k.current.Load() == nil {
			next = keySetReloadBackoff
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(next - keySetReloadBackoff):
		case <-k.missed:
		}
		next = interval
		if err := k.load(ctx); err != nil && ctx.Err() == nil {
			warn(k.withConsequence(err))
			next = min(interval, time.Minute)
		}
		if !wait.Sleep(ctx, min(interval, keySetReloadBackoff)) {
			return
		}
	}
}

// withConsequence extends a load error with its effect on clients.
func (k *keySet) withConsequence(err error) error {
	if k.current.Load() == nil {
		return fmt.Errorf("%w; bearer tokens are rejected until a retry succeeds; "+
			"check the URL and the provider", err)
	}
	return fmt.Errorf("%w; the previous keys stay in use", err)
}

func (k *keySet) load(ctx context.Context) error {
	var keys *sasl.Keys
	text, err := fetchKeySet(ctx, k.url)
	if err == nil {
		keys, err = sasl.ParseKeys(text)
	}
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err
	}
	if err != nil {
		return fmt.Errorf("%s=%s: %w", config.OAuthKeysURL, redactURL(k.url), err)
	}
	k.current.Store(keys)
	return nil
}

// redactURL removes the user, password and query from a URL.
func redactURL(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return "(malformed)"
	}
	u.User, u.RawQuery = nil, ""
	return u.String()
}
