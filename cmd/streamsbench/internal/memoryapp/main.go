package main

import (
	"odradek/cmd/streamsbench/internal/workload"
	"odradek/streams/state"
)

func main() { workload.Main(state.Memory{}) }
