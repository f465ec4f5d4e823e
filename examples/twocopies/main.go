package main

import (
	"odradek/cmd/labcmd"
	"odradek/core/variant"
	"odradek/lab/protocols"
)

func main() {
	labcmd.Main(protocols.Variant{
		Name:    "two-copies",
		Summary: "two replicas commit",
		Apply:   twoCopies,
	})
}

// twoCopies commits a record once two replicas have flushed it.
func twoCopies(p *protocols.Protocol) {
	protocols.WaiveISR(p)
	p.Commit = func(progress variant.Progress) variant.Offset {
		return protocols.FlushedBy(2, progress)
	}
}
