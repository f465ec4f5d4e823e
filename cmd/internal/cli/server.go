package cli

import "github.com/spf13/pflag"

// Server is the kind of server that a connection flag selects or authenticates to.
type Server string

// The kinds of server.
const (
	ClusterServer  Server = "cluster"
	WorkerServer   Server = "worker"
	RegistryServer Server = "registry"
)

const serverAnnotation = "server"

// Mark records that the named flags are connection flags for s.
func (s Server) Mark(flags *pflag.FlagSet, names ...string) {
	for _, name := range names {
		flags.Lookup(name).Annotations = map[string][]string{serverAnnotation: {string(s)}}
	}
}

// ServerOf returns the server of a connection flag, or "" for any other flag and for nil.
func ServerOf(flag *pflag.Flag) Server {
	if flag == nil || flag.Annotations[serverAnnotation] == nil {
		return ""
	}
	return Server(flag.Annotations[serverAnnotation][0])
}
