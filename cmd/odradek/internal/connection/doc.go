// Package connection defines the flags that select a cluster, a Connect worker or a schema
// registry, with their TLS and SASL settings, and creates clients from them. It diagnoses failed
// connections and reports broker outages.
//
// A profile is a named set of these settings. profile*.go store, select and apply profiles, and
// profiles*.go implement `odradek profiles`, which must never print a secret.
//
// Read connection.go first.
package connection
