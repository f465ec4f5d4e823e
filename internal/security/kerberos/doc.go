// Package kerberos holds what both sides of a Kerberos authentication need: krb5.conf, keytabs and
// the tokens of the GSS-API mechanism (RFC 2743, RFC 4121). Package acceptor is the broker's side,
// and package initiator the client's.
//
// All cryptography comes from gokrb5, which only these packages import. Malformed input yields an
// error, never a panic, and errors never include key material.
//
// See docs/operate/kerberos.md.
package kerberos
