// Package topicacl authorizes many topics for one request.
//
// Topics that the same patterns of a principal's ACLs cover form a class, and share a decision.
// The package therefore consults acl.Authorizer once per class, and has no rules of its own. A
// tenant with one prefixed ACL has two classes, however many topics and other ACLs exist.
package topicacl
