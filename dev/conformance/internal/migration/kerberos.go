package migration

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/server"
)

// principalPrefix turns a user into a Kerberos principal. The brokers' rules remove it, so the ACLs
// apply only if the rules do.
const principalPrefix = "svc-"

const operatorFile = "operator.properties"

// startRealm starts the KDC, and configures the commands and the traffic's clients.
func (r *run) startRealm() (err error) {
	r.realm, err = server.StartRealm(principalPrefix+operator, principalPrefix+application,
		principalPrefix+outsider)
	if err != nil {
		return err
	}
	r.traffic.Options = []kgo.Opt{r.authenticateAs(application)}
	return r.write(operatorFile,
		"security.protocol=SASL_PLAINTEXT\n"+r.realm.ClientProperties(principalPrefix+operator))
}

// kerberosProperties selects GSSAPI on all listeners. Every connection re-authenticates several
// times during a run.
func (r *run) kerberosProperties() string {
	lines := []string{authorizer, "super.users=User:" + operator + ";User:" + server.KerberosService,
		"sasl.enabled.mechanisms=GSSAPI", "sasl.kerberos.service.name=" + server.KerberosService,
		"sasl.mechanism.inter.broker.protocol=GSSAPI", "sasl.mechanism.controller.protocol=GSSAPI",
		"sasl.kerberos.principal.to.local.rules=RULE:[1:$1](" + principalPrefix + ".*)s/" +
			principalPrefix + "//,DEFAULT",
		"connections.max.reauth.ms=20000"}
	for _, listener := range []string{"client", "internal", "controller"} {
		lines = append(lines,
			"listener.name."+listener+".gssapi."+r.realm.JAASSetting(server.BrokerPrincipal))
	}
	return strings.Join(lines, "\n")
}

// odradekCommand returns the program and the arguments that run odradek in Kafka's environment.
func (r *run) odradekCommand(arguments ...string) (string, []string) {
	if r.realm == nil {
		return r.Binary, arguments
	}
	return "env", append([]string{"KAFKA_OPTS=" + r.realm.JavaOption(),
		"KRB5_CONFIG=" + r.realm.Config, r.Binary}, arguments...)
}
