// Package truncation interprets the log truncations that franz-go's consumer reports.
//
// Transaction markers and aborted records advance the consumer's offset without being returned. If
// a log loses only those, the consumer reports kgo.ErrDataLoss although its caller is unaffected.
package truncation
