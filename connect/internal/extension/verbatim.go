package extension

// VerbatimRecord is the key and value of a record. The source never changes or reuses their memory.
type VerbatimRecord struct{ Key, Value []byte }

// VerbatimSource is a connect.Source whose keys and values are all bytes. It hands them over as
// they are if no converter or transform would change them, because a data.Value costs an allocation
// and two copies.
type VerbatimSource interface {
	// UseBytes is called before the first Poll, and only if Task.Verbatim is set. The records of a
	// batch then have no Key or Value.
	UseBytes()
	// Bytes returns those of the latest batch.
	Bytes() []VerbatimRecord
}
