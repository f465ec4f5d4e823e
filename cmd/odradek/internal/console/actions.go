package console

import "odradek/cmd/odradek/internal/console/web"

const (
	quotaEntity = "user client-id ip default"
	quotaValues = "producer_byte_rate consumer_byte_rate request_percentage " +
		"controller_mutation_rate connection_creation_rate"
)

// actions describes every route that changes something, for the audit log. Never list a field that
// can hold a password, a connector's settings or part of a record.
var actions = map[string]web.AuditAction{
	"POST /sign-in":  {Name: "sign in", Object: "user", Private: true},
	"POST /sign-out": {Name: "sign out"},

	"POST /new/topic": {Name: "create topic", Object: "name",
		Change: "partitions replicas cleanup.policy retention.ms"},
	"POST /topics/{topic}/delete":  {Name: "delete topic", Object: "{topic}"},
	"POST /topics/{topic}/elect":   {Name: "elect preferred leaders", Object: "{topic}"},
	"POST /topics/{topic}/produce": {Name: "produce record", Object: "{topic}", Private: true},
	"POST /topics/{topic}/add-partitions": {Name: "add partitions", Object: "{topic}",
		Change: "partitions"},
	"POST /topics/{topic}/delete-records": {Name: "delete records", Object: "{topic}",
		Change: "scope partition offset time tz"},
	"POST /topics/{topic}/settings/{name}": {Name: "change topic setting", Object: "{topic}",
		Change: "{name} value"},

	"POST /groups/{group}/reset":    {Name: "reset group offsets", Object: "{group}", Change: "plan"},
	"POST /groups/{group}/delete":   {Name: "delete group", Object: "{group}"},
	"POST /queues/{group}/reset":    {Name: "reset queue offsets", Object: "{group}", Change: "plan"},
	"POST /queues/{group}/delete":   {Name: "delete queue", Object: "{group}"},
	"POST /queues/{group}/settings": {Name: "change queue settings", Object: "{group}"},
	"POST /queues/{group}/redrive":  {Name: "redrive dead letters", Object: "{group}"},

	"POST /new/user":              {Name: "create user", Object: "name"},
	"POST /users/{user}/password": {Name: "change password", Object: "{user}"},
	"POST /users/{user}/delete":   {Name: "delete user", Object: "{user}"},
	"POST /new/acl": {Name: "add ACLs", Object: "principal",
		Change: "preset permission operation resource name topic group transactional-id host"},
	"POST /acls/delete": {Name: "delete ACL", Object: "principal",
		Change: "permission operation resource pattern name host"},
	"POST /new/quota":     {Name: "set quotas", Object: quotaEntity, Change: quotaValues},
	"POST /quotas/edit":   {Name: "set quotas", Object: quotaEntity, Change: quotaValues},
	"POST /quotas/delete": {Name: "remove quotas", Object: quotaEntity},

	"POST /transactions/{id}/abort": {Name: "abort transaction", Object: "{id}",
		Change: "transaction"},
	"POST /hanging-transactions/abort": {Name: "abort hanging transaction", Object: "topic",
		Change: "partition offset"},

	"POST /new/reassignment": {Name: "start reassignment", Object: "topic",
		Change: "partition replicas plan limit"},
	"POST /reassignments/cancel":          {Name: "cancel reassignments", Object: "partitions"},
	"POST /reassignments/throttle":        {Name: "set replication throttle", Change: "limit"},
	"POST /reassignments/throttle/remove": {Name: "remove replication throttle"},

	"POST /healing/mode":   {Name: "set healing mode", Change: "mode"},
	"POST /healing/pause":  {Name: "pause healing", Change: "length"},
	"POST /healing/resume": {Name: "resume healing"},

	"POST /new/schema": {Name: "register schema", Object: "subject", Change: "type"},
	"POST /schemas/{subject}/delete": {Name: "delete schema", Object: "{subject}",
		Change: "version permanent"},
	"POST /schemas/{subject}/settings": {Name: "change subject setting", Object: "{subject}",
		Change: "level mode"},
	"POST /schema-settings": {Name: "change registry setting", Object: "context",
		Change: "level mode"},

	"POST /new/connector": {Name: "create connector", ObjectOf: submittedName,
		Private: true},
	"POST /connectors/{name}/edit":   {Name: "edit connector", Object: "{name}", Private: true},
	"POST /connectors/{name}/pause":  {Name: "pause connector", Object: "{name}"},
	"POST /connectors/{name}/resume": {Name: "resume connector", Object: "{name}"},
	"POST /connectors/{name}/stop":   {Name: "stop connector", Object: "{name}"},
	"POST /connectors/{name}/reset":  {Name: "reset connector offsets", Object: "{name}"},
	"POST /connectors/{name}/delete": {Name: "delete connector", Object: "{name}"},
	"POST /connectors/{name}/restart": {Name: "restart connector", Object: "{name}",
		Change: "task failed"},
}
