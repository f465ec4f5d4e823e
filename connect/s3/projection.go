package s3

import (
	"fmt"

	"odradek/connect"
	"odradek/connect/data"
)

// checkProjection halts a topic if compatibility, which is not NONE, calls for converting a record
// to the previous record's schema. That applies only between versions of one named schema.
func checkProjection(compatibility string, r *connect.SinkRecord, previous *data.Schema) error {
	own := r.Value.Schema
	if r.Value.Data == nil || own == nil || previous == nil || own.Name != previous.Name ||
		own.Version == 0 || previous.Version == 0 || own.Equal(previous) {
		return nil
	}
	supersedes := own.Version > previous.Version
	if compatibility == "FORWARD" {
		supersedes = own.Version < previous.Version
	}
	if supersedes {
		return nil
	}
	return &connect.TopicError{Topic: r.Origin.Topic, Err: connect.Halt(fmt.Errorf(
		"%v: schema.compatibility=%s would project the record to the previous record's schema, which "+
			"is not supported; set it to NONE to write each with its own", r.Origin, compatibility))}
}
