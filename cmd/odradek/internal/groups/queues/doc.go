// Package queues implements `odradek queues`, on top of internal/app/admin/queue and
// internal/app/admin/worker.
package queues
