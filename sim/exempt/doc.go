// Package exempt names and counts the cases that the simulator's checks tolerate on purpose.
//
// An exemption is a bound, not a pardon for a whole run. Limit it to the affected node, partition,
// offsets and time, and compute those from the run's settings and clocks. Declare it beside its
// check, under the comment from which docs/reference/simulation-rules.md is generated:
//
//	// Exemption from CL-Files: A file remains until the next startup if its removal has failed.
//	var failedRemoval = exempt.New("failed-removal")
//
// Consult it only after the check has found a violation, so that a use is a failure avoided:
//
//	if isLeftOver && !failedRemoval.Excuses(world, removalFailed(name)) {
//		fail()
//	}
//
// `odradek sim run --exemptions` prints the counts. Remove an exemption that is never used.
package exempt
