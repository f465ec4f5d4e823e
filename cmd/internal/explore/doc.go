// Package explore searches for failing simulator runs, guided by what earlier runs reached.
//
// A run reports its features: transitions, transitions soon after a fault, and abstract states of
// the cluster. For each feature the corpus keeps a few witnesses, which are moments of runs that
// reached it. The explorer picks a feature, preferring rare ones, replays a witness up to its
// moment and changes what follows: it injects the next second event from the feature's enumeration,
// or only changes the randomness. Whatever the new run reaches can be branched from in turn.
//
// The explorer only chooses recipes and learns from outcomes; the caller executes them. Its choices
// must depend only on its seed, the corpus and the order of those calls.
//
// Start with explorer.go. See docs/guides/simulation-search.md.
package explore
