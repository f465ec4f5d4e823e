// Package users implements `odradek users`: manage SCRAM users.
package users
