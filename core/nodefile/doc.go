// Package nodefile reads, replaces and verifies the small files that hold a node's own state, such
// as meta.properties and quorum-state.
//
// A File keeps the contents that it last wrote, so the scrub can restore it from memory. It never
// interprets the contents. See docs/internals/integrity.md.
//
// A checksum lets startup correct one flipped bit, except in the files marked *, where it only
// detects the bit. A file of Apache Kafka gets its checksum once the node serves. Corruption that
// is not corrected has these results at startup:
//
//	meta.properties            used with a warning if it is valid; otherwise the node exits
//	quorum-state               recovered from the quorum
//	odradek.quorum-history *   rebuilt from the metadata log
//	odradek.metadata-recovery  the metadata log and the vote count as lost
//	odradek.broker-epoch       a restart after a crash is unclean
//	odradek.log-dirs           an unknown directory counts as absent
//	odradek.replicas           rebuilt from its intact entries, the logs and the metadata
//	odradek.journal-needed     the node still requires a journal
//	odradek.high-watermarks *  ignored until the replicas have fetched
//
// These files need no scrub, because they are rewritten regularly or read only once:
//
//	bootstrap.checkpoint *     the first startup fails; later ones ignore it
//	odradek.clock              the clock is compared with the last metadata record
//	odradek.scrub-N            a new pass starts
//	odradek.log-states *       the node scans its logs
//	.kafka_cleanshutdown       the node scans its logs, unless they still match their states
package nodefile
