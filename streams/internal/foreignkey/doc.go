// Package foreignkey implements the protocol of a foreign-key join (KIP-213) over
// encoded keys and values.
//
// A left row and the right row that it references usually belong to different
// tasks, which communicate through two repartition topics:
//
//	left task  --- Request, keyed by the foreign key ---> right task (Subscriptions)
//	left task <--- Response, keyed by the primary key --- right task
//
// Responses from different right tasks arrive in any order. Each response therefore carries the
// [Hash] of the left value that caused it, and applies if the row still has that hash. A view's
// codec may omit the foreign key, so the row must also match the response's digest of that key.
//
// Another hash does not prove that the row has changed: its type, its codec or the function of a
// view may have. The left task then requests a confirmation from the row's current foreign key. The
// confirmation's hash identifies only that key, and its response applies while the row references
// the key. The results converge, because all responses for one foreign key come from one task, in
// order, and because every change of a left row gets a response of its own.
//
// Right tasks return hashes without interpreting them, so those of the first release serve
// confirmations too. Subscriptions keep the hash of the value, as its left tasks accept no other.
//
// Start with requests.go.
package foreignkey
