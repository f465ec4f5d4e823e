// Package restore recreates topics, committed offsets and metadata from an object store. It reaches
// the store through a remote.Bucket and the cluster through Cluster, and is deterministic.
//
// Client.Plan only reads. Plan.Apply then takes these steps, of which those in brackets are only
// for a whole cluster:
//
//  1. claim the bucket, which fences its previous owner;
//  2. [set configs, create untiered topics, and create the ACLs that protect records];
//  3. for each topic: write its journal, claim its topic object and manifests, and create it;
//  4. commit the offsets;
//  5. [set quotas and credentials, and create the cluster's ACLs, which may lock the caller out];
//  6. wait until each partition serves the offsets of its manifest.
//
// # Invariants
//
//   - A restore can stop at any point, and a new Plan continues it. Its state is in the bucket.
//   - The manifests of a topic that exists in the cluster are never claimed.
//   - No offset, config, quota or credential that the cluster already has is replaced.
//
// Read plan.go first, then apply.go. See docs/operate/tiered-storage.md.
package restore
