// Package security implements the commands that control who may use a cluster, and how much:
//
//	security.go   `odradek security` generates certificates and configs for a secured trial broker
//	users*.go     `odradek users` manages SCRAM users
//	tokens*.go    `odradek tokens` manages delegation tokens
//	acls*.go      `odradek acls` lists, adds, removes and checks ACLs
//	quotas*.go    `odradek quotas` lists, sets and removes client quotas
package security
