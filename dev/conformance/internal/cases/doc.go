// Package cases has the conformance cases and the long checks. A case that cannot run in its
// environment must return an error that wraps suite.ErrSkip, never nil.
//
// The files of a family share a prefix. The file named after it says what the family checks:
//
//	basic          lines/*, records/*, java/*, admin/*, position/*, session/*
//	share          share/*
//	groups         groups/*
//	security       security/*, with the client programs in logins/
//	kerberos       kerberos/*
//	hostile        hostile/*
//	crash          crash/*
//	transactions   transactions/*
//	schemas        schemas/*, with the client programs in serializers/
//	streams_group  streams-group/*
//	logdir         directory/*
//	takeover       kafka-directory/*
//	exactly_once   -long exactly-once
//
// Read cases.go first, then basic.go.
package cases
