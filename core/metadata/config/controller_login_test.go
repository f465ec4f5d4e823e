package config

import "testing"

// A Kafka broker may offer only SCRAM to clients and still use PLAIN with its controllers.
func TestABrokerNeedNotEnableTheControllerMechanism(t *testing.T) {
	static, warnings, err := Load(Sources{Flags: []Entry{
		{Name: ProcessRoles, Value: RoleBroker},
		{Name: QuorumVoters, Value: "9@controller:9093"},
		{Name: ControllerListenerNames, Value: "CONTROLLER"},
		{Name: ListenerProtocolMap, Value: "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"},
		{Name: SASLMechanisms, Value: MechanismSCRAM256},
		{Name: ControllerMechanism, Value: MechanismPlain},
		{Name: "listener.name.controller.plain.sasl.jaas.config",
			Value: plainModule + ` required username="node" password="secret";`},
	}})
	if err != nil || len(warnings) > 0 {
		t.Fatalf("error %v, warnings %q", err, warnings)
	}
	node, err := StaticLayers(static).Node()
	if err != nil {
		t.Fatal(err)
	}
	if got := *node.Cluster.ControllerLogin; got != (Login{Mechanism: MechanismPlain, User: "node",
		Password: "secret"}) {
		t.Errorf("the controller login is %+v", got)
	}
}
