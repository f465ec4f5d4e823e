package broker

import (
	"slices"

	"odradek/controller"
	"odradek/controller/snapshot"
	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// FirstUsersFile is the file in a log directory that holds a new cluster's initial SCRAM
// credentials. It is a metadata snapshot, as written by `kafka-storage format --add-scram`
// (KIP-900) before Kafka 4.4. Later versions put them in the metadata log's snapshot at offset 0.
const FirstUsersFile = "bootstrap.checkpoint"

// EncodeFirstUsers returns the contents of FirstUsersFile. If a user has two credentials for one
// mechanism, the last one wins.
func EncodeFirstUsers(users []*record.UserScramCredentialRecord) []byte {
	records := controller.Bootstrap(image.Empty(), kafka.NoBroker, users...)
	first, err := snapshot.ApplyRecords(image.Empty(), controller.MetadataVersionMax, records,
		image.Provenance{})
	assert.That(err == nil, "the bootstrap records are consistent")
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
