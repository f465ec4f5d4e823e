// Package groups serves the console's pages for groups of every type. Share groups are under
// /queues, the others under /groups, and both appear on a topic's Consumers tab.
//
// The first response of a page queries only the coordinators; live updates add the lag. The package
// must never show an unknown lag as 0, or commit an offset that the user has not previewed.
//
// Start with routes.go. Packages admin/lag and admin/queue send the Kafka requests.
package groups
