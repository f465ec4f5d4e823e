package broker

import "errors"

// IsUnregistered reports whether a node has halted because the controller no longer has its
// registration.
func IsUnregistered(reason error) bool { return errors.Is(reason, errReplaced) }
