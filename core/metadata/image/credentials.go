package image

import (
	"iter"

	"odradek/core/metadata/image/internal/tree"
	"odradek/core/metadata/record"
)

// Credential returns a user's SCRAM credential for a mechanism, or nil.
func (i *Image) Credential(user string, mechanism int8) *record.UserScramCredentialRecord {
	key := accessKey{record.KeyUserScramCredential, credentialName(user, mechanism)}
	found, _ := tree.Get(i.access, key)
	credential, _ := found.(*record.UserScramCredentialRecord)
	return credential
}

// Credentials yields all SCRAM credentials.
func (i *Image) Credentials() iter.Seq[*record.UserScramCredentialRecord] {
	return accessOfKind[*record.UserScramCredentialRecord](i, record.KeyUserScramCredential)
}

// Token returns the delegation token with the given ID, even if it has expired, or nil.
func (i *Image) Token(id string) *record.DelegationTokenRecord {
	found, _ := tree.Get(i.access, accessKey{record.KeyDelegationToken, id})
	token, _ := found.(*record.DelegationTokenRecord)
	return token
}

// Tokens yields all delegation tokens in ID order.
func (i *Image) Tokens() iter.Seq[*record.DelegationTokenRecord] {
	return accessOfKind[*record.DelegationTokenRecord](i, record.KeyDelegationToken)
}

// SharesCredentials reports, in constant time, whether two images are known to have the same
// credentials and tokens. False means that they may differ.
func (i *Image) SharesCredentials(other *Image) bool { return i.credentials == other.credentials }

func accessOfKind[R record.Record](i *Image, kind record.Key) iter.Seq[R] {
	return func(yield func(R) bool) {
		for key, entry := range tree.From(i.access, accessKey{kind: kind}) {
			if key.kind != kind || !yield(entry.(R)) {
				return
			}
		}
	}
}
