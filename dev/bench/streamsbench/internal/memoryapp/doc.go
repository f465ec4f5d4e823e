// Command memoryapp is the Go application that streamsbench runs for memory stores.
package main
