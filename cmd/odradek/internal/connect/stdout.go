package connect

import (
	"slices"
	"strings"

	"odradek/cmd/internal/cli"
	"odradek/connect/file"
)

// progressConsole returns a console on which progress does not mix with the records of jobs.
func progressConsole(c *cli.Console, jobs []job) *cli.Console {
	if !slices.ContainsFunc(jobs, job.printsRecords) {
		return c
	}
	separate := *c
	separate.Out = c.RawErr()
	separate.ErrTerminal = false // a record would continue the line that is redrawn
	return &separate
}

// printsRecords reports whether j is a file sink that writes to standard output.
func (j job) printsRecords() bool {
	sink, path := file.Sink(), strings.TrimSpace(j.Config["file"])
	class := strings.TrimSpace(j.Config["connector.class"])
	return (class == sink.Name || slices.Contains(sink.Aliases, class)) &&
		(path == "" || path == "/dev/stdout")
}
