package config

import "testing"

func TestWildcardListenersInACluster(t *testing.T) {
	const both = "listeners=PLAINTEXT://0.0.0.0:1,CONTROLLER://[::]:2\n"
	for _, c := range []struct{ file, broker, controller string }{
		{both, "machine", "machine"},
		{both + "advertised.listeners=PLAINTEXT://:7", "machine", "machine"},
		{both + "advertised.listeners=CONTROLLER://a:2", "a", "a"},
		{both + QuorumVoters + "=1@[fd00::1]:2,2@b:2", "fd00::1", "fd00::1"},
		{both + QuorumVoters + "=1@localhost:2,2@localhost:3", "", "localhost"},
		{"listeners=PLAINTEXT://:1\nprocess.roles=broker\n" + QuorumVoters + "=2@b:2", "machine", ""},
	} {
		static, _, err := Load(Sources{File: "node.id=1\n" + c.file})
		if err != nil {
			t.Fatal(err)
		}
		layers := StaticLayers(static.WithMachineHost(func() string { return "machine" }))
		node, err := layers.Node()
		if err != nil {
			t.Fatal(err)
		}
		broker, controller := layers.WildcardHost(node.Cluster), node.Cluster.Controllers.AdvertisedHost
		if broker != c.broker || controller != c.controller {
			t.Errorf("%s\nadvertises the broker at %q, the controller at %q", c.file, broker, controller)
		}
	}
}
