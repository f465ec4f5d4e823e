// Package control gives the subpackages of simtest access to the run of a simtest.Cluster through
// the cluster's context, so that simtest need not export it.
package control
