package record

import "odradek/core/wire/fields"

// UUID identifies a topic, a broker incarnation or a log directory.
type UUID [16]byte

// IsAssigned reports whether id is a real directory ID. The first 100 values are reserved for
// special states. Source: KIP-858, Kafka's DirectoryId.
func (id UUID) IsAssigned() bool {
	last := len(id) - 1
	return id[last] >= 100 || [15]byte(id[:last]) != [15]byte{}
}

// UnassignedDirectory returns the directory ID of a replica whose broker has not yet reported one.
// The zero UUID, Kafka's MIGRATING, means the same for a replica that predates directory IDs.
func UnassignedDirectory() UUID { return UUID{15: 1} }

// LostDirectory returns the directory ID of a replica that is offline in an unknown directory.
func LostDirectory() UUID { return UUID{15: 2} }

// directories encodes or decodes a non-nullable array of directory IDs.
func directories(c *fields.Coder, ids *[]UUID) { fields.Array(c, ids, len(UUID{}), fields.UUID) }

func directoriesOrNull(c *fields.Coder, ids *[]UUID) {
	fields.NullableArray(c, ids, len(UUID{}), fields.UUID)
}
