// Package tokens implements `odradek tokens`, which manages delegation tokens.
package tokens
