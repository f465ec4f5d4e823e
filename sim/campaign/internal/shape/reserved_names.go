package shape

import (
	"strings"

	"odradek/core/metadata/record"
)

// This file recognizes the topics, users, quotas and ACLs that belong to one
// workload, so that the checks of another workload can skip them without importing it.

// IsModelName reports whether a topic or group belongs to a model client.
func IsModelName(name string) bool { return strings.HasPrefix(name, "model-client-") }

// IsQuotaRecord reports whether a record belongs to the quota workload.
func IsQuotaRecord(entry record.Record) bool {
	r, is := entry.(*record.ClientQuotaRecord)
	return is && IsQuotaClientID(r.Entity[0].Name)
}

// IsQuotaClientID reports whether a client ID belongs to the quota workload.
func IsQuotaClientID(id *string) bool { return id != nil && strings.HasPrefix(*id, "flood-") }

// IsGeneratedUser reports whether the authentication client or a model client added the user.
func IsGeneratedUser(name string) bool {
	const oddName = " " // the only user name of the model clients that lacks their prefix
	return strings.HasPrefix(name, "login-") || IsModelName(name) || name == oddName
}

// IsSecurityRecord reports whether a record belongs to the security workload.
func IsSecurityRecord(entry record.Record) bool {
	switch r := entry.(type) {
	case *record.UserScramCredentialRecord:
		return IsGeneratedUser(r.Name)
	case *record.DelegationTokenRecord:
		return r.Owner == "User:alice"
	case *record.AccessControlEntryRecord:
		return r.Principal != "User:*"
	}
	return false
}

// LostBrokersTopic has partitions with replicas on several brokers.
const LostBrokersTopic = "taken-spread"
