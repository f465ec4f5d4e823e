package broker

import (
	"slices"

	"odradek/controller"
	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// FirstUsersFile is the file of a log directory that has the users with whom a new cluster begins.
// It is a metadata snapshot, as `kafka-storage format --add-scram` writes it (KIP-900).
const FirstUsersFile = "bootstrap.checkpoint"

// EncodeFirstUsers returns the contents of FirstUsersFile. Of two credentials of the same user and
// mechanism the later one counts.
func EncodeFirstUsers(users []*record.UserScramCredentialRecord) []byte {
	records := controller.Bootstrap(image.Empty(), kafka.NoBroker, users...)
	first, err := after(image.Empty(), controller.MetadataVersionMax, records, image.Provenance{})
	assert.That(err == nil, "a cluster's first records agree with each other")
	return slices.Concat(snapshotBatches(first, snapshotRecordsPerBatch)...)
}

// ParseFirstUsers reads the contents of FirstUsersFile, for Config.FirstUsers.
func ParseFirstUsers(contents []byte) ([]*record.UserScramCredentialRecord, error) {
	first, err := parseSnapshot(contents, snapshotID{end: 1})
	if err != nil {
		return nil, err
	}
	return slices.Collect(first.Credentials()), nil
}
