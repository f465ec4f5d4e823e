package console

import (
	"regexp"
	"testing"

	"odradek/node/nodetest"
)

func TestReassignmentPlansAreReviewed(t *testing.T) {
	const form = "/new/reassignment"
	v := visit(t, nodetest.Start(t, nodetest.Topic("orders", 1)).Addrs())
	v.await("/reassignments", "No reassignments in progress", "not throttled")
	v.await(form+"?topic=orders", "Current replicas: 1.")
	for replicas, want := range map[string]string{"": "has no replicas", "1,1": "same broker",
		"9": "not in the cluster", "4294967297": "Invalid replica"} {
		v.post(form, "topic", "orders", "partition", "0", "replicas", replicas).expect(400, want)
	}
	v.post(form, "topic", "orders", "partition", "7", "replicas", "1").expect(404, "does not exist")
	v.post(form, "plan", "{\n]").expect(400, "line 2")
	v.post("/reassignments/cancel", "partitions", "all", "confirm", "yes").expect(409)
	v.post("/reassignments/throttle", "limit", "1MiB").expect(409)

	const plan = `{"partitions":[{"topic":"orders","partition":0,"replicas":[1]}]}`
	v.post(form, "plan", plan, "limit", "fast").expect(400, "Invalid limit", plan)
	review := v.post(form, "plan", plan, "limit", "5 MiB/s").expect(200, "Same brokers")
	digest := regexp.MustCompile(`[0-9a-f]{64}`).FindString(review.Body.String())
	v.post(form, "plan", plan, "reviewed", digest).expect(409, "review it again")
	v.post(form, "plan", plan, "limit", "5MiB", "reviewed", digest).expect(303)
	v.await("/reassignments", "still set", "MiB/s per broker", "Topics orders")
	v.post("/reassignments/throttle/remove", "confirm", "yes").expect(303)
	v.await("/reassignments", "not throttled")
}
