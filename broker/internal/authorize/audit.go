package authorize

import (
	"fmt"
	"time"

	"odradek/controller"
	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// A shard logs at most this many denials and changes per auditWindow. The limits are separate, so
	// that a flood of denied requests cannot crowd changes out of the log.
	denialLinesMax = 20
	changeLinesMax = 1000
	auditWindow    = 10 * time.Second
	// auditTextMax limits the characters logged of each client-supplied string.
	auditTextMax = 255
)

// Audit is one shard's audit log. Client-supplied strings are quoted, so that they cannot inject
// line breaks or terminal control codes.
type Audit struct {
	// Log writes one line.
	Log func(line string)
	Now func() kafka.Instant
	// LogChanges is authorizer.log.changes.
	LogChanges bool
	// Denials counts the denied actions, whether they were logged or not.
	Denials uint64

	denials, changes budget
}

// budget limits the log lines of one kind per window.
type budget struct {
	windowEnd     kafka.Instant
	used, dropped int
}

// record counts and logs a denial, or logs an allowed change. key is the request's API key.
func (a *Audit) record(caller *kafka.Caller, key int16, action acl.Action, decision acl.Decision) {
	verdict := "allowed"
	if !decision.Allowed {
		verdict = "denied"
		if a.Denials++; !a.allowLine(&a.denials, denialLinesMax, "refusals") {
			return
		}
	} else if !isChange(action.Operation) || key == wire.KeyDescribeCluster || !a.allowChangeLine() {
		return
	}
	api, _ := wire.Lookup(key)
	a.Log(fmt.Sprintf("audit: %s %s on %s %.*q to %s in %s: %s", verdict, action.Operation,
		action.Resource, auditTextMax, action.Name, describe(caller), api.Name, decision.Why()))
}

// logACLChanges logs the ACLs that a completed request has created or deleted.
func (a *Audit) logACLChanges(caller *kafka.Caller, q kmsg.Request, response kmsg.Response) {
	log := func(verb string, entry *kmsg.CreateACLsRequestCreation) {
		if a.allowChangeLine() {
			a.Log(fmt.Sprintf("audit: %s %s the ACL %s", describe(caller), verb,
				controller.CreatedACL(entry)))
		}
	}
	switch r := response.(type) {
	case *kmsg.CreateACLsResponse:
		for i, creation := range q.(*kmsg.CreateACLsRequest).Creations {
			if i < len(r.Results) && r.Results[i].ErrorCode == 0 {
				log("created", &creation)
			}
		}
	case *kmsg.DeleteACLsResponse:
		for _, result := range r.Results {
			for _, m := range result.MatchingACLs {
				log("deleted", &kmsg.CreateACLsRequestCreation{ResourceType: m.ResourceType,
					ResourceName: m.ResourceName, ResourcePatternType: m.ResourcePatternType,
					Principal: m.Principal, Host: m.Host, Operation: m.Operation,
					PermissionType: m.PermissionType})
			}
		}
	}
}

func (a *Audit) allowChangeLine() bool {
	return a.LogChanges && a.allowLine(&a.changes, changeLinesMax, "changes")
}

// allowLine reports whether the budget allows another line. It logs a notice when it first drops a
// line, and the number of dropped lines when the next window starts.
func (a *Audit) allowLine(b *budget, linesMax int, kind string) bool {
	if now := a.Now(); b.used == 0 || now >= b.windowEnd {
		if b.dropped > 0 {
			a.Log(fmt.Sprintf("audit: %d %s were not logged", b.dropped, kind))
		}
		*b = budget{windowEnd: now.Plus(auditWindow)}
	}
	if b.used < linesMax {
		b.used++
		return true
	}
	if b.dropped++; b.dropped == 1 {
		a.Log(fmt.Sprintf("audit: more than %d %s in %v: the rest are only counted", linesMax, kind,
			auditWindow))
	}
	return false
}

func isChange(o acl.Operation) bool {
	return o == acl.Create || o == acl.Delete || o == acl.Alter || o == acl.AlterConfigs ||
		o == acl.CreateTokens
}

func describe(c *kafka.Caller) string {
	return fmt.Sprintf("%.*q from %.*q (client %.*q)", auditTextMax,
		c.Principal.Type+":"+c.Principal.Name, auditTextMax, c.Host, auditTextMax, c.ClientID)
}
