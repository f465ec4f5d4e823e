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
	// A shard logs so many refusals and so many changes in one auditWindow. The budgets are
	// separate, so that a client without rights cannot keep changes out of the log.
	refusalLinesMax = 20
	changeLinesMax  = 1000
	auditWindow     = 10 * time.Second
	// auditTextMax is how many characters of a client's text a line shows.
	auditTextMax = 255
)

// Audit is one shard's audit log. Every text of a client's is quoted, so that none can end a line
// or control a terminal.
type Audit struct {
	// Log writes one line.
	Log func(line string)
	Now func() kafka.Instant
	// LogChanges is authorizer.log.changes.
	LogChanges bool
	// Refusals counts the denied actions, whether they were logged or not.
	Refusals uint64

	refusals, changes budget
}

// budget limits the lines of one kind.
type budget struct {
	windowEnd     kafka.Instant
	used, dropped int
}

// record takes note of a decision about an action that a request of an API asked for.
func (a *Audit) record(caller *kafka.Caller, key int16, action acl.Action, decision acl.Decision) {
	verdict := "allowed"
	if !decision.Allowed {
		verdict = "denied"
		if a.Refusals++; !a.admits(&a.refusals, refusalLinesMax, "refusals") {
			return
		}
	} else if !isChange(action.Operation) || key == wire.KeyDescribeCluster || !a.admitsChange() {
		return
	}
	api, _ := wire.Lookup(key)
	a.Log(fmt.Sprintf("audit: %s %s on %s %.*q to %s in %s: %s", verdict, action.Operation,
		action.Resource, auditTextMax, action.Name, describe(caller), api.Name, decision.Why()))
}

// changedACLs logs the ACLs that an answered request has created or deleted.
func (a *Audit) changedACLs(caller *kafka.Caller, q kmsg.Request, response kmsg.Response) {
	log := func(verb string, entry *kmsg.CreateACLsRequestCreation) {
		if a.admitsChange() {
			a.Log(fmt.Sprintf("audit: %s %s the ACL %s", describe(caller), verb,
				controller.CreatedACL(entry)))
		}
	}
	switch r := response.(type) {
	case *kmsg.CreateACLsResponse:
		for i, one := range q.(*kmsg.CreateACLsRequest).Creations {
			if i < len(r.Results) && r.Results[i].ErrorCode == 0 {
				log("created", &one)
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

func (a *Audit) admitsChange() bool {
	return a.LogChanges && a.admits(&a.changes, changeLinesMax, "changes")
}

// admits reports whether another line may be written. The first that is dropped is announced, and
// their number is told before the next that is not.
func (a *Audit) admits(b *budget, linesMax int, kind string) bool {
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
