// Package truncation interprets the log truncations that franz-go's consumer reports.
//
// After a leader change, the consumer validates its offset against the leader epoch of the last
// record that it returned. Transaction markers and aborted records advance the offset but not that
// epoch. If those markers or records belong to a later epoch, validation reports kgo.ErrDataLoss
// for an intact log, and the consumer continues from the end of the older epoch.
package truncation
