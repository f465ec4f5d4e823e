package sasl

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/go-jose/go-jose/v4"
)

// Keys is an immutable set of the public keys that verify an issuer's bearer tokens.
type Keys struct{ all []jose.JSONWebKey }

// KeySource returns the keys last loaded from a URL. It never blocks, and any thread may call it.
// An unknown keyID may make the source reload the keys soon.
type KeySource func(url, keyID string) *Keys

// ParseKeys parses a JSON Web Key Set (RFC 7517). It skips symmetric keys, encryption keys and keys
// of unknown types, and fails if no key remains.
func ParseKeys(text []byte) (*Keys, error) {
	var set struct{ Keys []json.RawMessage }
	if err := json.Unmarshal(text, &set); err != nil {
		return nil, fmt.Errorf("invalid JSON Web Key Set: %w", err)
	}
	keys := &Keys{}
	for _, one := range set.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(one) != nil || key.Use != "" && key.Use != "sig" {
			continue
		}
		if public := key.Public(); public.Valid() {
			keys.all = append(keys.all, public)
		}
	}
	if len(keys.all) == 0 {
		return nil, errors.New("the key set has no RSA, EC or Ed25519 signing key")
	}
	return keys, nil
}

// Has reports whether a key matches the key ID.
func (k *Keys) Has(id string) bool { return len(k.withID(id)) > 0 }

// withID returns the keys with an ID, or all keys if id is empty.
func (k *Keys) withID(id string) (found []jose.JSONWebKey) {
	for _, key := range k.all {
		if id == "" || key.KeyID == id {
			found = append(found, key)
		}
	}
	return found
}
