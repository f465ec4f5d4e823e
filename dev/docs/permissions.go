package main

import (
	"fmt"
	"strings"

	"odradek/core/acl"
	"odradek/core/wire"
)

// permissionsTable returns the section of apis.md that lists the ACLs each API requires.
func permissionsTable() string {
	var out strings.Builder
	out.WriteString("\n## Permissions\n\n" +
		"The ACL operations that each API requires when an [authorizer](../operate/security.md)" +
		" is\nenabled, from `core/wire/permissions.go`. The APIs at the end are available only on the\n" +
		"controller listener.\n\n" +
		"| key | API | cluster | transactional ID | group | topic | alternative on the cluster |" +
		" notes |\n|--:|---|---|---|---|---|---|---|\n")
	for _, api := range append(wire.Table(), wire.PeerTable()...) {
		r := wire.PermissionsOf(api.Key)
		fmt.Fprintf(&out, "| %d | %s |", api.Key, api.Name)
		columns := []acl.Operation{r.Cluster, r.TransactionalID, r.Group, r.Topic, r.Instead}
		for _, needed := range columns {
			if needed != 0 {
				out.WriteString(" " + needed.String())
			}
			out.WriteString(" |")
		}
		fmt.Fprintf(&out, " %s |\n", cell(r.Notes))
	}
	return out.String()
}
