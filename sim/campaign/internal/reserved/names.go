package reserved

import (
	"strings"

	"odradek/core/metadata/record"
)

// IsModelName reports whether a topic or group belongs to an examiner.
func IsModelName(name string) bool { return strings.HasPrefix(name, "examiner-") }

// IsQuotaRecord reports whether a record is a quota that the greedy client has set.
func IsQuotaRecord(entry record.Record) bool {
	r, is := entry.(*record.ClientQuotaRecord)
	return is && IsQuotaClientID(r.Entity[0].Name)
}

// IsQuotaClientID reports whether a client ID belongs to the quota workload.
func IsQuotaClientID(id *string) bool { return id != nil && strings.HasPrefix(*id, "greedy-") }

// IsGeneratedUser reports whether a authClient or an examiner has added the user.
func IsGeneratedUser(name string) bool {
	const oddName = " " // the one that examiners draw without their prefix
	return strings.HasPrefix(name, "login-") || IsModelName(name) || name == oddName
}

// IsSecurityRecord reports whether a authClient or the aclClient has made a record.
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
