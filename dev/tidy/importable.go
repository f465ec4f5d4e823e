package main

import (
	"regexp"
	"slices"
	"strings"
)

// legacyPackages are not meant for users, but stay importable because the released Go API must
// remain compatible. Do not add to the list: a new package is either internal, or meant for users
// and listed in the root doc.go.
const legacyPackages = `
	broker, broker/internal/authorize, broker/coordinators, broker/fetchsession, core/peer, controller/quorum,
	core/stats, controller, sim/campaign/internal/balance, controller/raft, replica,
	core/acl, core/assert, dev/testkit/golden, core/batch, core/compact, core/coordinator,
	core/coordinator/group, core/coordinator/group/assign, core/coordinator/group/classic,
	core/coordinator/group/consumer, core/coordinator/group/internal/metadatahash,
	core/coordinator/group/offset, core/coordinator/group/record, core/coordinator/group/share,
	core/coordinator/group/streams, core/coordinator/group/internal/timer, core/coordinator/sharestate,
	core/coordinator/sharestate/record, core/coordinator/txn, core/coordinator/txn/record,
	core/env, core/env/envtest, core/journal, core/journal/disktest, core/kafka, core/log,
	core/metadata/config, core/metadata/image, core/metadata/record, core/order, core/pattern,
	core/quota, core/sasl, core/sharepartition, core/task, core/telemetry, core/wire,
	core/wire/schema,
	diskio, diskio/providers, netio, netio/certs,
	jepsen/check, jepsen/check/groups, jepsen/check/queues, jepsen/check/transactions, jepsen/live,
	jepsen/live/connectkill, jepsen/live/streamkill, jepsen/oracle,
	sim, sim/campaign, sim/chance, sim/client, sim/client/clienttest, sim/coverage, sim/disk,
	sim/fault, sim/gateway, sim/internal/member, sim/model, sim/model/ask, sim/model/frames, sim/network,
	sim/oracle, sim/page, sim/internal/schedule, sim/server, sim/story, sim/testbed, sim/trace,
	dev/conformance/internal/history, dev/conformance/internal/migration, dev/museum/internal/mutate,
	deploy,
`

// userPackages returns the packages that the root doc.go lists, or nil if there is none.
func (t *tree) userPackages() []string {
	item := regexp.MustCompile(`(?m)^//   - \[` + regexp.QuoteMeta(t.module) + `/(\S+)\]`)
	var listed []string
	t.eachFile(func(_ *pkg, f *file) {
		if f.name == "doc.go" {
			for _, match := range item.FindAllSubmatch(f.source, -1) {
				listed = append(listed, string(match[1]))
			}
		}
	})
	return listed
}

// importable reports whether another module can import code from the package.
func (p *pkg) importable() bool {
	return p.dir != "." && !slices.Contains(strings.Split(p.dir, "/"), "internal") &&
		slices.ContainsFunc(p.files, func(f *file) bool {
			return !f.test && f.syntax.Name.Name != "main"
		})
}

// checkImportable requires the importable packages to be exactly the packages that the root doc.go
// lists, apart from legacyPackages.
func checkImportable(t *tree) {
	listed, legacy := t.userPackages(), fields(legacyPackages)
	if listed == nil {
		return // no package list: the tree is a test fixture for another rule
	}
	found := map[string]bool{}
	for _, p := range t.packages {
		found[p.dir] = p.importable()
		if found[p.dir] && !slices.Contains(listed, p.dir) && !slices.Contains(legacy, p.dir) {
			t.report(p.files[0].name, 1, "importable", "other modules can import "+p.dir,
				"move it under an internal directory, or list it in the root doc.go if it is for users")
		}
	}
	for _, dir := range listed {
		if !found[dir] {
			t.report("doc.go", 1, "importable", dir+" is not an importable package",
				"correct or remove its line")
		}
	}
}
