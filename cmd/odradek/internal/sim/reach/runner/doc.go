// Runner executes simulated runs for package reach, which builds it with instrumented broker code.
// It reads lines of the form "WORKLOAD NODES SEED" and prints one JSON object per run.
package main
