// Package acls implements `odradek acls`: list, add, remove and check ACLs.
package acls
