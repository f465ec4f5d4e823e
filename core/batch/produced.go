package batch

// Our LZ4 and snappy decoders accept extensions that Kafka's Java client cannot read. One such
// batch would stop every Java consumer of its partition, so Produce rejects them, as Kafka does.
// Stored batches are still read with those extensions.

// openProduced is like open, for a batch from a producer.
func (c *Codecs) openProduced(b Batch, bytesMax int64) plain {
	c.strict = true
	p := c.open(b, false, bytesMax)
	c.strict = false
	return p
}
