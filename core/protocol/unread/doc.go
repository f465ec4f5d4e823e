// Package unread defines the lag of a group in a partition, for the broker's metric and for the
// tools. It also encodes the field of ListOffsets with which a leader reports where records end.
package unread
