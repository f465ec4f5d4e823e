// Package originheader ties the header that names a mirrored record's schema to the bytes that it
// describes, because applications pass headers on to other data. serde.Origin has the format.
//
// A record that is encoded with another schema can have equal bytes, so its writer must remove the
// header. Stream codecs, `odradek produce` and the console do so.
package originheader
