package broker

import (
	"slices"

	"odradek/broker/internal/snapshot"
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
	first, err := snapshot.ApplyRecords(image.Empty(), controller.MetadataVersionMax, records,
		image.Provenance{})
	assert.That(err == nil, "a cluster's first records agree with each other")
	return slices.Concat(snapshot.Batches(first, snapshot.RecordsPerBatch)...)
}

// ParseFirstUsers reads the contents of FirstUsersFile, for Config.FirstUsers.
func ParseFirstUsers(contents []byte) ([]*record.UserScramCredentialRecord, error) {
	first, err := snapshot.Parse(contents, snapshot.ID{End: 1})
	if err != nil {
		return nil, err
	}
	return slices.Collect(first.Credentials()), nil
}
