// Package mapping has what the mappings between the data model and the formats of a schema registry
// share: their interface, the projection of a value onto another schema (project*.go), the
// treatment of recursive schemas (document.go), and the adjustment of names (name_mode.go).
//
// A codec handles only values of its own schema. All adaptation, and so every decision about what
// would be lost, is in the Projector.
//
// Read format.go first.
package mapping
