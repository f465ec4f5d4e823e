// Package loopback picks loopback addresses for servers whose port must be known before they start.
package loopback
