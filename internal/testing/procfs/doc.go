// Package procfs reads the CPU time, memory, disk reads, open files and children of a process from
// Linux. It compiles on other systems, where it returns errors or empty lists. Source: proc(5).
package procfs
