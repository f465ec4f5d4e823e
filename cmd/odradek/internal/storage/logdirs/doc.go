// Package logdirs implements `odradek log-dirs`: show disk usage, and move replicas between disks.
package logdirs
