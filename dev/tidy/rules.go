package main

// rule is one lint rule.
type rule struct {
	name        string
	description string
	// check reports the violations. It is nil if another rule's check reports them.
	check func(t *tree)
}

// rules returns all rules, in the order in which they are printed.
//
// Rules marked (deterministic code) apply to the non-test files of core, replica, controller,
// broker and the stream engine.
func rules() []rule {
	return []rule{
		{"compile", "all code must compile", nil},
		{"import-order", "a folder imports only those that its row in order.go lists", checkImportOrder},
		{"module-import", "third-party modules are imported only where modules.go allows",
			checkModuleImports},
		{"banned-import", "no os, net, sync, context ... (deterministic code)", checkBannedImports},
		{"goroutine", "no go statement (deterministic code)", checkStatements},
		{"channel", "no channels (deterministic code)", nil},
		{"select", "no select (deterministic code)", nil},
		{"clock", "no time.Now, Sleep, timers, zones (deterministic code)", checkTypes},
		{"map-range", "no ranging over a map (deterministic code)", nil},
		{"map-keys", "no maps.Keys, Values, All ... (deterministic code)", nil},
		{"float", "no floating point (deterministic code)", nil},
		{"pointer-format", "no %p (deterministic code)", nil},
		{"package-variable", "no variables but error sentinels (deterministic code)", checkGlobals},
		{"init", "no init functions (deterministic code)", nil},
		{"bare-int64", "no two int64 parameters in a row (deterministic code)", checkSignatures},
		{"sleeping-test", "tests must not sleep", checkSleepingTests},
		{"client-lock", "libraries create kgo clients with franz.NewClient", checkClientLock},
		{"variant-rules", "only the lab creates a variant of the protocol", checkVariantRules},
		{"rapid-seed", "property tests draw the same cases on every run", checkRapidSeed},
		{"file-length", "a file has at most 600 lines, a test file 1,000", checkSizes},
		{"line-length", "a line has at most 100 columns", nil},
		{"doc-file", "every package has a doc.go with its package comment", checkDocs},
		{"doc-map", "the doc.go of a top-level folder names each folder in it", checkFolderMaps},
		{"doc-comment", "every exported name has a doc comment", nil},
		{"banned-name", "no package or file is called util, common, helpers, types, misc", checkNames},
		{"short-name", "Kafka's names are written in full: no hw, leo, lso", nil},
		{"unfinished", "no FIXME, and no TODO without its issue", checkComments},
		{"exemption", "an exemption names a rule, has a reason, and is needed", nil},
	}
}

// run applies all rules and returns the sorted findings that are not exempted.
func (t *tree) run() []finding {
	for _, r := range rules() {
		if r.check != nil {
			r.check(t)
		}
	}
	t.applyAllows()
	return sortFindings(t.findings)
}

func knownRule(name string) bool {
	for _, r := range rules() {
		if r.name == name {
			return true
		}
	}
	return false
}
