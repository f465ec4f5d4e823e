// Package metadata serves Metadata requests.
//
// Each request selects and authorizes its own topics. A large response is then assembled from
// pages, which are runs of encoded topics that connections share:
//
//	[ header, brokers, topic count ] [ page ] [ page ] ... [ page ] [ trailer ]
//
// A page is found by its contents: the immutable topics and brokers of the image, the authorized
// operations, the version and the listener. It therefore needs no invalidation, and cannot add a
// topic to a response. Topic IDs determine where pages end, so a new or changed topic replaces
// only the page around it.
//
// Read 03_metadata.go first, then pages.go.
package metadata
