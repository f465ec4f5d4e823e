package dirstate

// InitializedFile is the empty file with which `odradek init` marks a directory as a new disk. The
// command cannot write meta.properties, because the node may first have to request its cluster ID
// and node ID. Apache Kafka therefore cannot start on the directory before an Odradek node has.
const InitializedFile = "odradek.initialized"
