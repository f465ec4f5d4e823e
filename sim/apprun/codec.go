package apprun

// Codec converts records between JSON and the form in which a topic stores them, such as Avro.
type Codec interface {
	// Encode returns the stored form of an input record. It is called without the cluster's lock.
	Encode(topic string, r Record) (Record, error)
	// Decode returns a record with its key and value as JSON, or as they are if they are not encoded.
	// It is called with the lock held, and must not wait for the cluster.
	Decode(topic string, r Record) Record
}
