package mirror_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"odradek/connect"
	"odradek/jepsen/testserver"
	"odradek/node/nodetest"
)

func TestSourceWithKerberos(t *testing.T) {
	kdc := testserver.KDC(t)
	const module = "com.sun.security.auth.module.Krb5LoginModule required "
	west := startSite(t, "west")
	allowed, other := t.TempDir(), t.TempDir()
	west.must(kdc.AddPrincipal("m"))
	for _, dir := range []string{allowed, other} {
		west.must(kdc.WriteKeytab(filepath.Join(dir, "keytab"), "m"))
		west.must(kdc.Kinit(filepath.Join(dir, "tkt"), filepath.Join(dir, "keytab"), "m"))
	}
	t.Setenv("KRB5_CONFIG", kdc.Config)
	t.Setenv("KRB5CCNAME", filepath.Join(other, "tkt"))
	t.Setenv("KRB5_KTNAME", filepath.Join(other, "keytab"))
	keytab, err := kdc.NewKeytab("kafka/127.0.0.1")
	west.must(err)
	east := nodetest.Start(t, nodetest.Topic("secured", 1),
		nodetest.SecurityProtocol("SASL_PLAINTEXT"),
		nodetest.Setting("sasl.enabled.mechanisms", "GSSAPI"),
		nodetest.Setting("listener.name.sasl_plaintext.gssapi.sasl.jaas.config", module+
			`useKeyTab=true serviceName=kafka principal="kafka/127.0.0.1" keyTab="`+keytab+`";`))
	jaas := func(options string) string { return "sasl.jaas.config=" + module + options + ";" }
	const copied, denied = "topic:secured", "--allow-dir"
	for setting, want := range map[string]string{
		jaas(`useKeyTab=true principal=m keyTab="` + allowed + `/keytab"`): copied,
		jaas(`useTicketCache=true ticketCache="DIR:` + allowed + `"`):      copied,
		jaas(`useKeyTab=true principal=m keyTab="` + other + `/keytab"`):   denied,
		jaas(`useTicketCache=true ticketCache="DIR:` + other + `"`):        denied,
		jaas(`useKeyTab=true principal=m`):                                 denied,
		jaas(`useTicketCache=true`):                                        denied,
		"sasl.mechanism=GSSAPI":                                            denied,
	} {
		task := west.newTask(east.Addr(1), "source.cluster.security.protocol=SASL_PLAINTEXT",
			"source.cluster."+setting)
		task.Access, err = connect.NewAccess([]string{allowed}, nil)
		west.must(err)
		west.expectOutcome(task, want, func(b connect.Batch) string { return fmt.Sprint(b.Offsets) })
	}
}
