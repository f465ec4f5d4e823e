package controller

import (
	"crypto/sha256"

	"odradek/core/metadata/record"
	"odradek/core/sasl"
)

// TokenIndex finds delegation tokens by their HMACs, which the metadata does not store. Every
// decision that creates a token must use the same index, so an index is valid only for the term of
// one active controller. The zero value is ready to use.
type TokenIndex struct {
	// ids is nil until the first lookup. It then has every token, and some that no longer exist. Its
	// keys are digests, so that the duration of a lookup reveals nothing about an HMAC.
	ids map[[sha256.Size]byte]string
}

// findToken returns the token with an HMAC, or nil.
func (v View) findToken(mac []byte) *record.DelegationTokenRecord {
	index := v.Tokens
	if index == nil {
		index = &TokenIndex{}
	}
	if index.ids == nil {
		index.ids = map[[sha256.Size]byte]string{}
		secret := v.tokenSecret()
		for token := range v.Image.Tokens() {
			index.ids[sha256.Sum256(sasl.TokenHMAC(secret, token.TokenID))] = token.TokenID
		}
	}
	id, found := index.ids[sha256.Sum256(mac)]
	if !found {
		return nil
	}
	return v.Image.Token(id)
}

// indexToken adds a new token to the index. It discards an index that is mostly stale.
func (v View) indexToken(id string, mac []byte) {
	index := v.Tokens
	if index == nil || index.ids == nil {
		return
	}
	if len(index.ids) > 2*v.Image.Usage().Tokens {
		index.ids = nil
		return
	}
	index.ids[sha256.Sum256(mac)] = id
}
