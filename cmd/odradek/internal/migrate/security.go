package migrate

import (
	"context"
	"strings"

	"odradek/core/metadata/config"
	"odradek/netio/certs"
	"odradek/netio/kerberos"
	"odradek/node/nodelogin"
)

const (
	readableRemedy = "the user that runs Odradek must be able to read the files"
	kerberosRemedy = "correct the Kerberos settings, and run the check with Kafka's KAFKA_OPTS; " +
		readableRemedy
)

// checkSecurity loads the node's keys and credentials, and lists the usable SASL mechanisms.
func (c *checker) checkSecurity() {
	_, err := certs.Open(c.node, config.StaticLayers(c.static), func(warning error) {
		c.add(statusWarning, "security", "%v", warning).fix("review the listener's TLS settings")
	})
	if err != nil {
		c.add(statusBlocker, "security", "%v", err).fix("correct the TLS settings; " + readableRemedy)
	} else if names := c.node.TLSListeners(); len(names) > 0 {
		c.add(statusOK, "security", "loaded the key stores and trust stores of %s",
			strings.Join(names, ", "))
	}
	for _, l := range c.node.AllListeners() {
		if l.SASL != nil {
			c.checkKerberos(l)
			c.add(statusOK, "security", "listener %s accepts %s", l.Name,
				strings.Join(l.SASL.Mechanisms, ", "))
		}
	}
	if cluster := c.node.Cluster; cluster != nil {
		c.checkLogin("controllers", cluster.ControllerLogin)
		c.checkLogin("brokers", cluster.BrokerLogin)
	}
	if c.node.Authorization != nil {
		c.add(statusOK, "security", "the cluster's ACLs will be enforced")
	}
}

// checkKerberos reads the krb5.conf and keytab of a SASL listener. A node with other mechanisms
// would start without them, but its Kerberos clients would be locked out.
func (c *checker) checkKerberos(l config.Listener) {
	_, own := c.static.Get(config.ListenerSetting(l.Name, config.SASLMechanisms))
	_, shared := c.static.Get(config.SASLMechanisms)
	cluster := c.node.Cluster
	outgoing := cluster != nil && !cluster.Roles.Controller && l.Name == cluster.Controllers.Name
	switch k := l.SASL.Kerberos; {
	case l.SASL.KerberosProblem != nil:
		c.add(statusBlocker, "security", "GSSAPI is unusable: %v", l.SASL.KerberosProblem).
			fix(kerberosRemedy + ". If no client uses GSSAPI, remove it from " + config.SASLMechanisms)
	case k != nil:
		if err := kerberos.CheckAcceptor(k); err != nil {
			c.add(statusBlocker, "security", "%v", err).fix(kerberosRemedy)
		} else {
			c.add(statusOK, "security", "listener %s has Kerberos keys for %s", l.Name, k.Principal)
		}
	case !own && !shared && !outgoing:
		c.add(statusWarning, "security", "in Kafka, listener %s defaults to GSSAPI, but no "+
			"Krb5LoginModule was found", l.Name).fix("run the check with Kafka's KAFKA_OPTS, or set " +
			config.SASLMechanisms)
	}
}

// checkLogin reads the files with which the node authenticates to other nodes. It contacts neither
// a KDC nor a token endpoint.
func (c *checker) checkLogin(peers string, login *config.Login) {
	if login == nil {
		return
	}
	mechanism, err := nodelogin.Mechanism(login)
	// Without its token file, the node would start but could not join.
	if err == nil && login.OAuth != nil && strings.HasPrefix(login.OAuth.TokenURL, "file:") {
		_, _, err = mechanism.Authenticate(context.Background(), "")
	}
	if err == nil {
		c.add(statusOK, "security", "the node has %s credentials for other %s", login.Mechanism, peers)
		return
	}
	remedy := "correct the node's " + login.Mechanism + " settings; " + readableRemedy
	if login.Kerberos != nil {
		remedy = kerberosRemedy
	}
	c.add(statusBlocker, "security", "the node cannot authenticate to %s: %v", peers, err).fix(remedy)
}
