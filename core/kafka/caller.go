package kafka

// Caller is who sent a request. It goes with the request wherever that is answered: on
// another shard, or forwarded to another node.
type Caller struct {
	// Principal is who the caller has proven to be.
	Principal Principal
	// Host is the IP address that the caller's connection comes from, without a port.
	Host string
	// ClientID is the client.id of the request's header: a name for logs and quotas, which
	// proves nothing.
	ClientID string
	// Listener is the name of the listener that the connection came in by.
	Listener string
	// ByToken: the caller has logged in with a delegation token of the principal's.
	ByToken bool
}

// Principal is an identity that access is granted to, as Kafka's KafkaPrincipal.
type Principal struct {
	// Type is "User" for everybody whom Kafka itself authenticates.
	Type string
	Name string
}

// Anonymous is the principal of a connection without authentication.
func Anonymous() Principal { return User("ANONYMOUS") }

// UserType is the type of all principals that log in.
const UserType = "User"

// User is the principal of a user's name.
func User(name string) Principal { return Principal{UserType, name} }

// String is the principal as ACLs and records have it: User:alice.
func (p Principal) String() string { return p.Type + ":" + p.Name }
