// Package security implements `odradek security`: generate certificates and configs for a secured
// trial broker.
package security
