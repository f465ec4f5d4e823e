package main

import (
	"fmt"
	"strings"

	"odradek/core/acl"
	"odradek/core/wire"
)

// rightsTable is the section of the page of APIs that says what each needs.
func rightsTable() string {
	var out strings.Builder
	out.WriteString("\n## Rights\n\n" +
		"What a caller needs where there is an [authorizer](../authorization.md), from the table in\n" +
		"`core/wire/rights.go`. The APIs at the end are served at listeners for controllers only.\n\n" +
		"| key | API | cluster | transactional id | group | topic | or instead, on the cluster |" +
		" notes |\n|--:|---|---|---|---|---|---|---|\n")
	for _, api := range append(wire.Table(), wire.PeerTable()...) {
		r := wire.RightsOf(api.Key)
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
