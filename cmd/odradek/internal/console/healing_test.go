package console

import (
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func TestHealingControlsFailWithoutAHealer(t *testing.T) {
	v := visit(t, nodetest.Start(t).Addrs())
	v.await("/healing", "has no self-healing")
	v.post("/healing/mode", "mode", "balance", "confirm", "yes").expect(409, "no self-healing")
	v.post("/healing/pause", "length", "1h").expect(409, "no self-healing")
}

func TestHealingControlsAndRackExposure(t *testing.T) {
	suite.LongOnly(t)
	cluster := nodetest.StartCluster(t, nodetest.Topic("orders", 1),
		nodetest.Setting("broker.rack", "east"), nodetest.NodeSetting(3, "broker.rack", "west"))
	v := visit(t, cluster.Addrs())
	v.await("/healing", "replaces and later returns lost replicas")
	v.post("/healing/mode", "mode", "on").expect(400, "off, plan, repair, balance")
	v.post("/healing/mode", "mode", "plan").expect(200, "from repair to plan")
	v.post("/healing/pause", "length", "30").expect(400, "has no unit")
	v.post("/healing/pause", "length", "1h").expect(303)
	v.await("/healing", "pause ends in", "replaces and later returns lost replicas")
	v.post("/healing/resume").expect(303)
	cluster.Stop(3)
	v.await("/", "The failure of rack east would take 1 partition offline: orders-0")
}
