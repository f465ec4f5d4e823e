// Package catalog reads the definitions of tables, types, publications and replication slots from
// PostgreSQL's system catalogs.
package catalog
