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
// [Hash] of the left value that caused it, and the left task discards the response if the row has
// changed since. That is safe because every change of a left row gets a response of its own.
//
// Start with requests.go.
package foreignkey
