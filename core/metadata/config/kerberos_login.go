package config

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
)

// KerberosLogin holds the settings with which a client or a node obtains Kerberos tickets.
type KerberosLogin struct {
	// Principal is the client's name. It may be empty with a ticket cache, which then determines it.
	Principal string
	// Keytab is the path of the client's keys, or empty.
	Keytab string
	// UseDefaultKeytab uses the system's keytab if Keytab is empty.
	UseDefaultKeytab bool
	// UseTicketCache tries a credential cache before the keytab. TicketCache names it; if it is
	// empty, the user's default cache is used.
	UseTicketCache bool
	TicketCache    string
	// ServiceName is the first component of the brokers' principals, such as "kafka".
	ServiceName string
	// ConfigFile is the path of krb5.conf. If it is empty, the system's file is used.
	ConfigFile string
}

// ParseKerberosLogin interprets the options of a Krb5LoginModule. setting returns the value of a
// sasl.kerberos.* setting, or "". The caller sets ConfigFile.
func ParseKerberosLogin(
	module LoginModule, setting func(name string) string,
) (login KerberosLogin, err error) {
	enabled := func(option string) bool { return strings.EqualFold(module.Option(option), "true") }
	login = KerberosLogin{Principal: module.Option("principal"),
		UseTicketCache: enabled("useTicketCache"), TicketCache: module.Option("ticketCache"),
		ServiceName: cmp.Or(module.Option("serviceName"), setting(KerberosServiceName))}
	if enabled("useKeyTab") {
		login.Keytab = module.Option("keyTab")
		login.UseDefaultKeytab = login.Keytab == ""
	}
	switch service := setting(KerberosServiceName); {
	case module.Class != "Krb5LoginModule":
		err = fmt.Errorf("GSSAPI requires a Krb5LoginModule, not %s", module.Class)
	case !enabled("useKeyTab") && !login.UseTicketCache:
		err = errors.New(`the Krb5LoginModule has no credentials: add useKeyTab=true keyTab="FILE" ` +
			`principal="NAME", or useTicketCache=true`)
	case login.TicketCache != "" && !login.UseTicketCache:
		err = errors.New("the Krb5LoginModule has a ticketCache: add useTicketCache=true")
	case login.Principal == "*" || login.Principal == "" && !login.UseTicketCache:
		err = errors.New(`the Krb5LoginModule must name a principal of its keytab: set principal="NAME"`)
	case login.ServiceName == "":
		err = errors.New("GSSAPI requires the first part of the brokers' principals: set " +
			KerberosServiceName + ", usually to kafka")
	case service != "" && service != login.ServiceName:
		err = fmt.Errorf("the Krb5LoginModule has serviceName=%q, but %s is %q: remove one",
			login.ServiceName, KerberosServiceName, service)
	}
	return login, err
}
