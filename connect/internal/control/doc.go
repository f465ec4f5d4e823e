// Package control defines the operations of a group of workers. Package worker implements them,
// and the REST API calls them. It has only types.
package control
