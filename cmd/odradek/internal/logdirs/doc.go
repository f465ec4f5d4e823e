// Package logdirs implements `odradek log-dirs`: show the disk usage of partitions.
package logdirs
