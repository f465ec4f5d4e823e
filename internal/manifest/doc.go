// Package manifest is what a streams application records about itself in its cluster.
package manifest
