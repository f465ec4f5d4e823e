// Package groups implements `odradek groups`: list, describe and delete consumer groups, and
// reset their offsets.
package groups
