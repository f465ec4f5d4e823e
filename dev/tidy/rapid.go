package main

import "go/ast"

const (
	// suiteDir holds the packages that any test may import.
	suiteDir     = "dev/testkit/suite"
	fixedSeedDir = suiteDir + "/fixedseed"
)

// checkRapidSeed reports packages whose property tests would draw different cases on every run.
func checkRapidSeed(t *tree) {
	fixedSeed := t.module + "/" + fixedSeedDir
	for _, p := range t.packages {
		var user *file
		var use *ast.ImportSpec
		fixed := p.dir == fixedSeedDir
		for _, f := range p.files {
			t.eachImport(f, func(spec *ast.ImportSpec, path string) {
				fixed = fixed || path == fixedSeed
				if path == "pgregory.net/rapid" && user == nil {
					user, use = f, spec
				}
			})
		}
		if user != nil && !fixed {
			t.reportAt(user, use.Pos(), "rapid-seed", p.dir+" uses rapid with a random seed",
				`import _ "`+fixedSeed+`"`)
		}
	}
}
