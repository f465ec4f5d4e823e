package admin

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

const permissionTimeout = 5 * time.Second

// lacks reports whether a broker has listed the caller's authorized operations without needed.
func lacks(authorized []kadm.ACLOperation, needed kadm.ACLOperation) bool {
	return len(authorized) > 0 && !slices.Contains(authorized, needed)
}

// CheckGroupDeletion fails if the caller's authorized operations on a group rule out deleting it.
func CheckGroupDeletion(group string, authorized []kadm.ACLOperation) error {
	if lacks(authorized, kadm.OpDelete) {
		return wrap("delete group "+group, kerr.GroupAuthorizationFailed)
	}
	return nil
}

// CheckOffsetChange fails if the caller may not change a group's offsets in one of several topics.
// The coordinator would reject only that topic, and change the others.
func CheckOffsetChange(ctx context.Context, adm *kadm.Client, set kadm.TopicsSet) error {
	if len(set) < 2 {
		return nil
	}
	ctx, cancel := context.WithTimeout(kadm.WithAuthorizedOps(ctx), permissionTimeout)
	defer cancel()
	metadata, _ := adm.Metadata(ctx, set.Topics()...) // after an error, the coordinator decides
	for _, t := range metadata.Topics.Sorted() {
		if lacks(t.AuthorizedOperations, kadm.OpRead) {
			return &Error{Op: "topic " + t.Topic, Err: kerr.TopicAuthorizationFailed,
				Detail: "changing its offsets needs Read on the topic; nothing was changed"}
		}
	}
	return nil
}
