package connect

import (
	"odradek/connect"
	"odradek/connect/file"
	"odradek/connect/httpsink"
	"odradek/connect/mirror"
	"odradek/connect/postgres"
	"odradek/connect/s3"
)

// builtinPlugins returns the connectors in the binary.
func builtinPlugins() []connect.Plugin {
	return []connect.Plugin{
		postgres.Source(),
		postgres.Sink(),
		file.Source(),
		file.Sink(),
		httpsink.Sink(),
		s3.Sink(),
		mirror.Source(),
		mirror.Checkpoint(),
		mirror.Heartbeat(),
	}
}
