package config

// KerberosLogin holds the settings with which a client or a node obtains Kerberos tickets.
type KerberosLogin struct {
	// Principal is the client's name. It may be empty with a ticket cache, which then determines it.
	Principal string
	// Keytab is the path of the client's keys, or empty.
	Keytab string
	// UseTicketCache tries a credential cache before the keytab. TicketCache names it; if it is
	// empty, the user's default cache is used.
	UseTicketCache bool
	TicketCache    string
	// ServiceName is the first component of the brokers' principals, such as "kafka".
	ServiceName string
	// ConfigFile is the path of krb5.conf. If it is empty, the system's file is used.
	ConfigFile string
}
