// Package fields implements the field encoding of the records in Kafka's internal topics:
// __cluster_metadata, __consumer_offsets and __transaction_state. It is the encoding of the
// protocol's versioned messages.
//
// A record declares its layout once, as a function that passes each field to a Coder in order.
// The Coder either reads or writes the field, so decoding and encoding cannot disagree:
//
//	func (r *TopicRecord) fields(c *schema.Coder, version int16) {
//		c.Text(&r.Name)
//		schema.UUID(c, &r.TopicID)
//		c.Tags()
//	}
//
// Integers are big-endian. Lengths have two encodings:
//
//	             string           bytes, array     null   end of a structure
//	classic      int16            int32            -1     nothing
//	compact      uvarint, plus 1  uvarint, plus 1  0      tagged fields
//
// In the compact encoding a structure ends with its tagged fields, in ascending tag order:
//
//	+-------+      +-----+--------+-------+
//	| count | then | tag | length | bytes | count times, all numbers uvarints
//	+-------+      +-----+--------+-------+
//
// The package defines no record types and never panics on malformed input. It checks the length
// of a string or array against the remaining bytes before allocating. Decoded values do not
// alias the input. Requests and responses, which are performance-critical, are handled by
// package wire.
//
// Read coder.go first. Sources: the Kafka protocol guide, KIP-482.
package fields
