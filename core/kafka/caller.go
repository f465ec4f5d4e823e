package kafka

// Caller identifies the sender of a request. It accompanies the request to another shard or node.
type Caller struct {
	// Principal is the caller's authenticated identity.
	Principal Principal
	// Host is the caller's IP address, without a port.
	Host string
	// ClientID is the client.id from the request header. It is used for logging and quotas, and is not
	// authenticated.
	ClientID string
	// Listener is the name of the listener that accepted the connection.
	Listener string
	// ByToken is true if the caller authenticated with a delegation token.
	ByToken bool
}

// Principal is an identity that ACLs refer to, like Kafka's KafkaPrincipal.
type Principal struct {
	// Type is "User" for all of Kafka's built-in authentication methods.
	Type string
	Name string
}

// Anonymous returns the principal of an unauthenticated connection.
func Anonymous() Principal { return User("ANONYMOUS") }

// UserType is the type of all authenticated principals.
const UserType = "User"

// User returns the principal for a user name.
func User(name string) Principal { return Principal{UserType, name} }

// String returns the form used in ACLs and records, such as User:alice.
func (p Principal) String() string { return p.Type + ":" + p.Name }
