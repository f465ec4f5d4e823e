package main

import (
	"odradek/dev/bench/streamsbench/internal/workload"
	"odradek/streams/state"
)

func main() { workload.Main(state.Memory{}) }
