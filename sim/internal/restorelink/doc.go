// Package restorelink connects `odradek remote restore` to a simulated cluster.
package restorelink
