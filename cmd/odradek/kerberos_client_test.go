package main

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/jepsen/testserver"
	"odradek/netio/loopback"
	"odradek/node/nodetest"
)

func TestCommandsLogInWithKerberos(t *testing.T) {
	kdc, dir := testserver.KDC(t), t.TempDir()
	const module = "com.sun.security.auth.module.Krb5LoginModule required "
	// Commands find this name for the address 127.0.0.1.
	brokerKeytab, err := kdc.NewKeytab("kafka/localhost")
	if err := errors.Join(err, kdc.AddPrincipal("alice"), kdc.AddPrincipal("other/localhost"),
		kdc.WriteKeytab(dir+"/keytab", "alice"), kdc.Kinit(dir+"/cache", dir+"/keytab", "alice"),
	); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KRB5_CONFIG", kdc.Config)
	t.Setenv("KRB5CCNAME", dir+"/cache")
	broker := nodetest.Start(t, nodetest.Topic("orders", 1),
		nodetest.SecurityProtocol("SASL_PLAINTEXT"),
		nodetest.Setting("sasl.enabled.mechanisms", "GSSAPI"),
		nodetest.Setting("listener.name.sasl_plaintext.gssapi.sasl.jaas.config", module+
			`useKeyTab=true serviceName=kafka principal="kafka/localhost" keyTab="`+brokerKeytab+`";`))
	const protocol = "security.protocol=SASL_PLAINTEXT\n"
	const login = module + `useKeyTab=true keyTab="DIR/keytab" principal=alice;`
	appendText(t, dir, "java", protocol+"sasl.kerberos.service.name=kafka\nsasl.jaas.config="+login)
	appendText(t, dir, "kcat",
		protocol+"sasl.kerberos.keytab=DIR/keytab\nsasl.kerberos.principal=alice")
	appendText(t, dir, "bare", protocol)
	appendText(t, dir, "jaas", "KafkaClient {"+login+"};")
	environment := map[string]string{"XDG_CONFIG_HOME": dir}
	expect := func(line, want string) {
		t.Helper()
		line = strings.NewReplacer("DIR", dir, "BROKER", broker.Addr(1)).Replace(line)
		var out bytes.Buffer
		log := newWatchedBuffer()
		c := &cli.Console{In: strings.NewReader(""), Out: &out, Err: log, Now: time.Now,
			Getenv: func(name string) string { return environment[name] }}
		status := run(t.Context(), splitWords(line), c)
		if got := showRun(out.String(), log.String(), status); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
	const list = "topics list -b BROKER "
	expect(list, "--mechanism GSSAPI after kinit")
	expect(list+"--mechanism gssapi", "orders")
	expect(list+"--mechanism GSSAPI --user bob", "belongs to alice@")
	expect(list+"--mechanism GSSAPI --krb5-service absent", "does not know this service principal")
	expect(list+"--mechanism GSSAPI --krb5-service other", "the broker's log has the cause")
	if err := os.Remove(dir + "/cache"); err != nil {
		t.Fatal(err)
	}
	expect(list+"--mechanism GSSAPI", "does not exist: run kinit")
	expect(list+"--keytab DIR/keytab --user alice", "orders")
	expect(list+"--keytab DIR/keytab --user bob", "it holds alice@")
	expect(list+"--keytab DIR/keytab", "--keytab requires --user")
	expect(list+"--keytab DIR/keytab --user alice --mechanism PLAIN", "only to --mechanism GSSAPI")
	expect(list+"--command-config DIR/java", "orders")
	expect(list+"--command-config DIR/kcat", "orders")
	for name, flags := range map[string]string{"flags": "--keytab DIR/keytab --user alice",
		"imported": "--command-config DIR/java"} {
		expect("profiles create "+name+" -b BROKER "+flags, name)
		expect("topics list --profile "+name, "orders")
	}
	environment["KAFKA_OPTS"] = "-Djava.security.auth.login.config=" + dir + "/jaas " +
		"-Djava.security.krb5.conf=" + kdc.Config
	t.Setenv("KRB5_CONFIG", dir+"/absent")
	expect(list+"--command-config DIR/bare", "orders")
	kdc.Kill()
	expect(list+"--command-config DIR/bare", "no KDC responded")
}

func TestEmbeddedRegistryLogsInWithKerberos(t *testing.T) {
	kdc := testserver.KDC(t)
	keytab, err := kdc.NewKeytab("kafka/localhost")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("KRB5_CONFIG", kdc.Config)
	t.Setenv("ODRADEK_TEST_SERVERS", "") // restores the variable after the test
	os.Unsetenv("ODRADEK_TEST_SERVERS")  // serve would reject it as an unknown setting
	b := startCommand(t, "serve", "--log.dirs", t.TempDir(), "--shards", "1", "--registry", "0",
		"--registry-allow-unauthenticated",
		"--listeners", "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://"+loopback.MustFreeAddress(t),
		"--listener.security.protocol.map", "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
		"--controller.listener.names", "CONTROLLER",
		"--inter.broker.listener.name", "SASL_PLAINTEXT", "--sasl.enabled.mechanisms", "GSSAPI",
		"--sasl.jaas.config", `Krb5LoginModule required useKeyTab=true serviceName=kafka `+
			`principal="kafka/localhost" keyTab="`+keytab+`";`)
	clitest.ExpectText(t, registerAt(t, b.awaitLog(t, registryAnnounced)), registered)
	b.stop(t)
}
