package seedrun

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/sim/explore"
)

// Program is the package of the program that runs the simulations.
const Program = "odradek/sim/seedrun/seeds"

// Build builds Program in the tool's scratch directory, with the given files replaced, and returns
// the binary's path.
func Build(ctx context.Context, tool GoTool, replaced map[string][]byte) (string, error) {
	overlay, err := tool.WriteOverlay(replaced)
	if err != nil {
		return "", err
	}
	binary := filepath.Join(filepath.Dir(overlay), "seeds")
	_, err = tool.Run(ctx, "build", "-buildvcs=false", "-ldflags=-s -w", "-overlay", overlay,
		"-o", binary, Program)
	return binary, err
}

// LinkedFiles returns the sorted names of the repository's Go files that Program links.
func LinkedFiles(ctx context.Context, tool GoTool) ([]string, error) {
	packages, err := tool.List(ctx, "ImportPath,GoFiles", "-deps", Program)
	if err != nil {
		return nil, err
	}
	var files []string
	for _, p := range packages {
		if dir, inside := strings.CutPrefix(p.ImportPath, "odradek/"); inside {
			for _, name := range p.GoFiles {
				files = append(files, dir+"/"+name)
			}
		}
	}
	slices.Sort(files)
	return files, nil
}

// Request is the input of Program for one run.
type Request struct {
	// If the recipe's Nodes is 0, the seed decides.
	explore.Recipe
	// CPULimitMs limits the run's CPU time. If it is 0, neither CPU time nor the heap is limited.
	CPULimitMs int64
	// Mutations holds the numbers of the mutations to enable. The number 0 means none.
	Mutations []int
	// Rules lists the rules to check. Empty means all.
	Rules []string
}

// Result is the output of Program for one run.
type Result struct {
	Seed uint64 `json:"seed"`
	// Verdict is "pass", "fail" or "undecided"; "endless" if the run exceeded its CPU or heap limit;
	// or "died" if it crashed the process.
	Verdict string `json:"verdict"`
	Reason  string `json:"reason,omitempty"`
	Rule    string `json:"rule,omitempty"`
	Hash    string `json:"hash"`
	CPUMs   int64  `json:"cpu_ms"`
	// Reached is a bitmap of the nonzero coverage counters, lowest bit first.
	Reached []byte `json:"reached,omitempty"`
	// Branches holds the indexes of the counters of package branchcount that the run reached.
	Branches []int `json:"branches,omitempty"`
	// Mutations holds the numbers of the enabled mutations that the run reached.
	Mutations []int `json:"mutations,omitempty"`
	// Crash holds the exit status and standard error of a process that died.
	Crash string `json:"-"`
}

// CPU returns the run's CPU time.
func (r *Result) CPU() time.Duration { return time.Duration(r.CPUMs) * time.Millisecond }

// KilledProcess reports whether the run terminated its process.
func (r *Result) KilledProcess() bool { return r.Verdict == "endless" || r.Verdict == "died" }
