// Package realm runs a Kerberos realm on MIT's KDC, and configures brokers and clients for it.
// franz-go authenticates with its own GSSAPI mechanism, which shares no code with Odradek's.
package realm
