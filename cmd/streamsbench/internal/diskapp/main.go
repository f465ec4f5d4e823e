package main

import (
	"odradek/cmd/streamsbench/internal/workload"
	"odradek/streams/pebblestore"
)

func main() { workload.Main(pebblestore.New(pebblestore.Options{})) }
