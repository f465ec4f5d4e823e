package record

import "odradek/core/wire/schema"

// UUID is 16 bytes of identity: of a topic, an incarnation of a broker, or a
// log directory.
type UUID [16]byte

// IsAssigned reports whether the id of a log directory is one: the first hundred only say why
// there is none. Source: KIP-858, Kafka's DirectoryId.
func (id UUID) IsAssigned() bool {
	last := len(id) - 1
	return id[last] >= 100 || [15]byte(id[:last]) != [15]byte{}
}

// UnassignedDirectory is the directory of a replica whose broker has yet to report where it is. The
// zero UUID, Kafka's MIGRATING, means the same for a replica that predates directory IDs.
func UnassignedDirectory() UUID { return UUID{15: 1} }

// LostDirectory is the directory of a replica that is offline in an unknown directory.
func LostDirectory() UUID { return UUID{15: 2} }

// directories is an array of ids that is not null.
func directories(c *schema.Coder, ids *[]UUID) { schema.Array(c, ids, len(UUID{}), schema.UUID) }

func directoriesOrNull(c *schema.Coder, ids *[]UUID) {
	schema.NullableArray(c, ids, len(UUID{}), schema.UUID)
}
