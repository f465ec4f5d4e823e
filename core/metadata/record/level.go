package record

import "odradek/core/assert"

// VersionAt returns the record version to write at a metadata.version level. Kafka requires records
// to match the level: an older node cannot read a newer record version, and a newer node rejects
// metadata that it could not write at that level. Fields that the returned version lacks are
// omitted from the encoding. Source: Kafka's MetadataVersion.
func VersionAt(entry Record, level int16) int16 {
	version := entry.Version()
	for _, limit := range levels {
		if limit.key == entry.Key() && level < limit.since && version >= limit.version {
			version = limit.version - 1
		}
	}
	return version
}

// At returns the record as it would be read back after being written at a metadata.version level.
func At(entry Record, level int16) Record {
	if version := VersionAt(entry, level); version < entry.Version() {
		read, err := Parse(AppendVersion(nil, entry, version))
		assert.That(err == nil, "an encoded record can be parsed")
		return read
	}
	return entry
}

// levels lists the metadata.version level (since) that introduced each record version, newest first
// for each key.
//
//tidy:allow package-variable a read-only table
var levels = [...]struct {
	key     Key
	version int16
	since   int16
}{
	{KeyRegisterBroker, 4, 30}, // cordoned log directories: 4.3-IV0
	{KeyRegisterBroker, 3, 17}, // log directories: 3.7-IV2
	{KeyRegisterBroker, 2, 8},  // migration from ZooKeeper: 3.4-IV0
	{KeyBrokerRegistrationChange, 3, 30},
	{KeyBrokerRegistrationChange, 2, 17},
	{KeyPartition, 2, 23}, // eligible leader replicas: 4.0-IV1
	{KeyPartition, 1, 17},
	{KeyPartitionChange, 2, 23},
	{KeyPartitionChange, 1, 17},
}
