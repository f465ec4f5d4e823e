// Package queues implements `odradek queues`, on top of internal/admin/queue and
// cmd/odradek/internal/groups/queues/worker.
package queues
