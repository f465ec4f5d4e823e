// Package kerberos implements both sides of SASL GSSAPI (RFC 4752) with Kerberos. The acceptor
// files are the broker's side, and the initiator files the client's. The others have what both
// need: krb5.conf, keytabs and the tokens of the GSS-API mechanism (RFC 2743, RFC 4121).
//
// All cryptography comes from gokrb5, which only this package imports. Malformed input yields an
// error, never a panic, and errors never include key material.
//
// Read acceptor.go or initiator.go first. See docs/operate/kerberos.md.
package kerberos
