// Package originheader ties the header that names a mirrored record's schema to the bytes that it
// describes, because applications pass headers on to other data. serde.Origin has the format.
package originheader
