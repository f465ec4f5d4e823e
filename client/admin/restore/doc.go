// Package restore recreates topics, committed offsets and metadata from an object store. It reaches
// the store through a remote.Bucket and the cluster through Cluster, and is deterministic.
//
// Client.Plan only reads. Plan.Apply then takes these steps, of which those in brackets are only
// for a whole cluster:
//
//  1. claim the bucket, which fences its previous owner;
//  2. announce the restore [as unfinished, and wait until applications have left their groups];
//  3. [set configs, create untiered topics, and create the ACLs that protect records];
//  4. for each topic, schemas first: write its journal, claim its objects, and create it;
//  5. restore the committed offsets and the queues;
//  6. wait until each partition serves the offsets of its manifest;
//  7. [set quotas and credentials, announce the end, and create the cluster's ACLs, which may lock
//     the caller out].
//
// # Invariants
//
//   - A restore can stop at any point, and a new Plan continues it. Its state is in the bucket.
//   - The manifests of a topic that exists in the cluster are never claimed.
//   - No offset, config, quota or credential that the cluster already has is replaced. A topic is
//     only if it holds no data; see placeholder.go.
//   - The bucket has a topic's new ID and its ancestors before the cluster does.
//
// Read plan.go first, then apply.go. See docs/operate/restore.md.
package restore
