// Command diskapp is the Go application that streamsbench runs for Pebble stores.
package main
