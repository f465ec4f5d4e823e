// Package kerberos has the kerberos/* cases, each of which starts its own broker and MIT KDC.
//
// franz-go, kcat (librdkafka) and the Java console tools authenticate with GSSAPI. Each writes over
// SASL_PLAINTEXT until its session has been renewed, and reads the same lines back over SASL_SSL.
// ACLs must apply to the name that sasl.kerberos.principal.to.local.rules give a principal, and
// a principal that matches no rule must not authenticate.
package kerberos
