// Package schemas implements `odradek schemas`, which manages any schema registry through its REST
// API.
package schemas
