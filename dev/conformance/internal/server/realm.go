package server

import (
	"errors"
	"fmt"
	"strings"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/kerberos"

	"odradek/jepsen/testserver"
)

// This file runs a Kerberos realm on MIT's KDC, and configures brokers and clients for it.
// franz-go authenticates with its own GSSAPI mechanism, which shares no code with Odradek's.

const (
	// KerberosService is the brokers' sasl.kerberos.service.name.
	KerberosService = "kafka"
	// BrokerPrincipal is the principal of all brokers and controllers.
	BrokerPrincipal = KerberosService + "/localhost"
)

// Realm is a running KDC with a keytab for each of its principals.
type Realm struct {
	*testserver.KDCServer
	keytabs map[string]string
	clients map[string]*client.Client
}

// StartRealm creates a realm with BrokerPrincipal and the given principals. If MIT Kerberos is not
// installed, the error wraps fs.ErrNotExist.
func StartRealm(principals ...string) (*Realm, error) {
	kdc, err := testserver.StartKDC()
	if err != nil {
		return nil, err
	}
	r := &Realm{KDCServer: kdc, keytabs: map[string]string{}, clients: map[string]*client.Client{}}
	for _, principal := range append(principals, BrokerPrincipal) {
		if err := r.add(principal); err != nil {
			return nil, errors.Join(err, r.Close())
		}
	}
	return r, nil
}

func (r *Realm) add(principal string) (err error) {
	if r.keytabs[principal], err = r.NewKeytab(principal); err != nil {
		return err
	}
	keys, err := keytab.Load(r.keytabs[principal])
	if err != nil {
		return err
	}
	settings, err := config.Load(r.Config)
	if err != nil {
		return err
	}
	r.clients[principal] = client.NewWithKeytab(principal, r.Realm, keys, settings,
		client.DisablePAFXFAST(true))
	return nil
}

// KerberosAddress returns a loopback address with the host name in BrokerPrincipal.
func KerberosAddress(loopback string) string {
	return strings.Replace(loopback, "127.0.0.1", "localhost", 1)
}

// Keytab returns the path of a principal's keytab.
func (r *Realm) Keytab(principal string) string { return r.keytabs[principal] }

// JavaOption returns the JVM option that selects the realm. Odradek reads it from KAFKA_OPTS.
func (r *Realm) JavaOption() string { return "-Djava.security.krb5.conf=" + r.Config }

// JAASSetting returns the sasl.jaas.config line with which a client or listener logs in.
func (r *Realm) JAASSetting(principal string) string {
	return fmt.Sprintf("sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required "+
		"useKeyTab=true storeKey=true keyTab=%q principal=%q;", r.Keytab(principal),
		principal+"@"+r.Realm)
}

// ClientProperties returns the settings of a Java client or the odradek CLI, except for
// security.protocol.
func (r *Realm) ClientProperties(principal string) string {
	return "sasl.mechanism=GSSAPI\nsasl.kerberos.service.name=" + KerberosService + "\n" +
		r.JAASSetting(principal) + "\n"
}

// Franz returns the option with which franz-go authenticates as a principal.
func (r *Realm) Franz(principal string) kgo.Opt {
	auth := kerberos.Auth{Client: r.clients[principal], Service: KerberosService}
	return kgo.SASL(auth.AsMechanism())
}

// Close stops the KDC and the renewal of franz-go's tickets.
func (r *Realm) Close() error {
	for _, c := range r.clients {
		c.Destroy()
	}
	return r.KDCServer.Close()
}
