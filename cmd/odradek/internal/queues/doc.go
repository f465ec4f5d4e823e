// Package queues implements `odradek queues`, on top of internal/admin/queue and
// internal/admin/worker.
package queues
