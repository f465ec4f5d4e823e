package main

import (
	"odradek/dev/bench/streamsbench/internal/workload"
	"odradek/streams/pebblestore"
)

func main() { workload.Main(pebblestore.New(pebblestore.Options{})) }
