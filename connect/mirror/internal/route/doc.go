// Package route prevents cycles among mirrors that keep topic names. Each copy carries headers that
// name the logs it has passed through, and is not copied to a log that still has it.
//
// Applications pass headers on to the records that they derive, so headers alone prove nothing. A
// record is a mirror's copy only if it passes three tests:
//
//   - It is transactional, and its transactional ID is that of the connector that its last hop
//     names. If the ID cannot be found, its contents decide, or else a Policy (author.go).
//   - It is in the partition that its last hop names.
//   - It has a higher source offset than the earlier copies of its stream. A derived record comes
//     after the copy whose headers it has, so it fails this test even if it is identical.
//
// Read filter.go first.
package route
