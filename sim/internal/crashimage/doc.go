// Package crashimage checks, at a node's disk operations, that the node would survive a crash at
// that moment.
//
// A crash image is a copy of all of the node's disks to which a crash has been applied. The
// production broker starts on it in a private world, and must recover what the node has promised:
//
//	running node --observer--> guarantees ----------------------------+
//	     |                                                            v
//	     +-- disk.Step --> sampler --> trial: copy, crash, start --> verify
//
// To take images in a test, set server.Node.CrashImages before the world runs:
//
//	node.CrashImages = crashimage.New(world, seed, crashimage.Dense)
//
// Small journal files keep the images cheap.
//
// Images never change a run that passes: they schedule no event in it and draw none of its random
// numbers. Expected contents come from the batches as they were appended, never from the files.
//
// The crash is a power loss, which loses, keeps or tears what is unsynced, or a kill, which keeps
// the page cache. In some images the power also fails during recovery. One image in eight lacks a
// log's directory or its disk, and the node must restore the log or report the loss. A cluster node
// starts without its peers or the object store, on the newest metadata that the running node knows.
//
// Images obey --without, and a run without kills and power losses has none. The workload
// crash-images takes them even at intensity 0. They count for statement coverage, but for no probe,
// crash point or branch of `sim coverage --shares`.
//
// Start with checker.go, then guarantees.go, trial.go and verify.go. See
// docs/internals/simulation.md.
package crashimage
