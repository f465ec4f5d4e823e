package console

import (
	"testing"

	"odradek/node/nodetest"
)

func TestPastedInput(t *testing.T) {
	v := visit(t, nodetest.Start(t).Addrs())
	v.post("/new/topic", "name", "orders ", "retention.ms", "1 d 12 h",
		"settings", "\ufeffmax.message.bytes=2,000,000\r\n").expect(303)
	v.await("/topics/orders/settings", "129600000", "2000000")
	v.post("/new/reassignment", "plan", "\ufeff{\r\n\u00a0"+
		`"partitions":[{"topic":"orders","partition":0,"replicas":[1]}]}`).expect(200, "Same brokers")
	v.post("/new/reassignment", "topic", "orders", "partition", "0", "replicas", "[1]").expect(200)
	v.await("/hanging-transactions?idle=20+min", "20 min")
	v.get("/topics/orders?time=1798519776").expect(400, "write 1798519776s")
	v.post("/new/quota", "user", "User:bob", "producer_byte_rate", "1MB").expect(400, `write "bob"`)
	for from, want := range map[string]string{
		"/topics/?q=a": "/topics?q=a", "/groups/a%2Fb/": "/groups/a%2Fb",
		"//a.test/": "/a.test/", `/\a.test/`: "/%5Ca.test", "/%2Fa.test/": "/%2Fa.test",
	} {
		if got := v.get(from).Header().Get("Location"); got != want {
			t.Errorf("%s redirects to %q", from, got)
		}
	}
}
