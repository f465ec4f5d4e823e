// Package security enables SASL and the authorizer in some runs, and checks authentication (rules
// S-*) and ACL enforcement (A-*) while credentials and ACLs change.
//
// Its ACL model must share no code with the broker's authorizer. Read setup.go first. The
// planted bugs 130 to 133 and 150 break these rules.
package security
