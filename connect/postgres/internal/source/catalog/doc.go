// Package catalog reads the definitions of tables, types, publications and replication slots from
// PostgreSQL's system catalogs. It also creates a connector's publication and keeps it in step with
// the tables (publication_*.go), which must never harm the application.
//
// Read survey.go first, then publication_manager.go.
package catalog
