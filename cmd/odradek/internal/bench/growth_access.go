package bench

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// unreachedQuota makes the broker track a client's rate without throttling it.
var unreachedQuota = kmsg.AlterClientQuotasRequestEntryOp{Key: "producer_byte_rate", Value: 1 << 30}

// growACLs reserves a topic prefix for each tenant, which denies it to other users.
func growACLs(t *trial) {
	t.createUsers([]string{"user"})
	tenants := numbered("tenant", t.size)
	t.step("create")
	for chunk := range slices.Chunk(tenants, changesMax) {
		request := &kmsg.CreateACLsRequest{Version: 3}
		for _, tenant := range chunk {
			request.Creations = append(request.Creations, kmsg.CreateACLsRequestCreation{
				ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: tenant,
				ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed,
				Principal:           "User:" + tenant, Host: "*",
				Operation: kmsg.ACLOperationAll, PermissionType: kmsg.ACLPermissionTypeAllow})
		}
		t.admin.do(request)
	}
	t.step("describe")
	t.await("ACLs", t.size, t.countACLs)
	t.step("authorize")
	// An authorized request would fail with another code, because the topics do not exist.
	denied := call[kmsg.MetadataResponse](t.authenticate("user"), metadataRequest(tenants),
		kerr.TopicAuthorizationFailed)
	t.expect("denied topics", t.size, len(denied.Topics))
	t.restartAnd(func() { t.await("ACLs", t.size, t.countACLs) })
	t.step("delete")
	deleted := tenants[:(t.size+9)/10]
	for chunk := range slices.Chunk(deleted, changesMax) {
		request := &kmsg.DeleteACLsRequest{Version: 3}
		for _, tenant := range chunk {
			request.Filters = append(request.Filters, kmsg.DeleteACLsRequestFilter{
				ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: &tenant,
				ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed,
				Operation:           kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny})
		}
		t.admin.do(request)
	}
	t.await("ACLs", t.size-len(deleted), t.countACLs)
}

func (t *trial) countACLs() int {
	request := &kmsg.DescribeACLsRequest{Version: 3,
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny}
	return len(call[kmsg.DescribeACLsResponse](t.admin, request).Resources)
}

func growQuotas(t *trial) {
	var clients []*string
	for _, id := range numbered("client", t.size) {
		clients = append(clients, &id)
	}
	t.step("create")
	t.alterQuotas(clients, unreachedQuota)
	t.step("describe")
	t.await("quotas", t.size, t.countQuotas)
	t.restartAnd(func() { t.await("quotas", t.size, t.countQuotas) })
	t.step("delete")
	t.alterQuotas(clients, kmsg.AlterClientQuotasRequestEntryOp{Key: unreachedQuota.Key, Remove: true})
	t.await("quotas", 0, t.countQuotas)
}

// growClientIDs acts as an application that generates a new client ID for every record.
func growClientIDs(t *trial) {
	topic := t.createTopic("orders", 1)
	byDefault := []*string{nil}
	t.alterQuotas(byDefault, unreachedQuota)
	t.expect("quotas", 1, t.countQuotas())
	ids := numbered("client", t.size)
	records := oneRecord(time.Now())
	t.step("write")
	t.each(t.size, func(c *conn, i int) {
		c.raw.SetClientID(ids[i])
		c.produce(topic, records)
	})
	t.awaitRecords(topic, t.size)
	t.scrape()
	t.step("alter the quota")
	lowered := unreachedQuota
	lowered.Value /= 2
	t.alterQuotas(byDefault, lowered)
}

// alterQuotas changes the quota of each client ID. nil stands for the default.
func (t *trial) alterQuotas(clients []*string, change kmsg.AlterClientQuotasRequestEntryOp) {
	for chunk := range slices.Chunk(clients, changesMax) {
		request := &kmsg.AlterClientQuotasRequest{Version: 1}
		for _, client := range chunk {
			request.Entries = append(request.Entries, kmsg.AlterClientQuotasRequestEntry{
				Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: client}},
				Ops:    []kmsg.AlterClientQuotasRequestEntryOp{change}})
		}
		t.admin.do(request)
	}
	t.admin.awaitMetadata()
}

func (t *trial) countQuotas() int {
	request := &kmsg.DescribeClientQuotasRequest{Version: 1}
	return len(call[kmsg.DescribeClientQuotasResponse](t.admin, request).Entries)
}
