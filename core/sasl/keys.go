package sasl

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/go-jose/go-jose/v4"
)

// Keys are the public keys with which an issuer signs bearer tokens. They never change.
type Keys struct{ all []jose.JSONWebKey }

// KeySource returns the keys that were last read from a URL, without waiting; any thread may call
// it. keyID is the one that is wanted: if that is unknown, the source may read them again soon.
type KeySource func(url, keyID string) *Keys

// ParseKeys reads a JSON Web Key Set (RFC 7517). Keys of unknown types, symmetric ones and those
// for encryption are passed over; it is an error if none is left.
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

// Has reports whether there is a key for tokens with a key id.
func (k *Keys) Has(id string) bool { return len(k.withID(id)) > 0 }

// withID returns the keys of an id, or all for a token that names none.
func (k *Keys) withID(id string) (found []jose.JSONWebKey) {
	for _, key := range k.all {
		if id == "" || key.KeyID == id {
			found = append(found, key)
		}
	}
	return found
}
