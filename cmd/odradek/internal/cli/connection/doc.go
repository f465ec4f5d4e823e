// Package connection defines the flags that select a cluster and its TLS and SASL settings, and
// creates clients from them. It diagnoses failed connections and reports broker outages.
package connection
