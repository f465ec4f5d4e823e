// Package memlimit finds how much memory the process may use: the lowest of GOMEMLIMIT and the
// limits of its cgroup and that cgroup's ancestors, in cgroup v1 or v2. It also reads the size of
// the machine's memory.
//
// It changes nothing, and treats a file that it cannot read as no limit.
package memlimit
